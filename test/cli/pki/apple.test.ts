/** Apple's requirements for TLS server certificates: https://support.apple.com/en-us/103769 */
import { X509Certificate } from 'node:crypto';
import { expect, it } from 'vitest';
import { authority, memberTexts } from '../../support/certificates.js';

const dayMs = 86_400_000;
const ca = await authority();
const issue = async (days?: number) => new X509Certificate((await memberTexts(ca, 'n1', days)).cert);

it.each([undefined, 825, 824])('--days %s is valid for at most 825 days, including the backdating', async (days) => {
  const { validFrom, validTo } = await issue(days);
  // The validity period includes its last second (RFC 5280 §4.1.2.5).
  expect(Date.parse(validTo) + 1_000 - Date.parse(validFrom)).toBe(825 * dayMs);
  expect(Date.parse(validFrom)).toBeLessThanOrEqual(Date.now() - dayMs);
});

it.each([1, 823, 826])('--days %i is not shortened', async (days) => {
  const { validFrom, validTo } = await issue(days);
  expect(Date.parse(validTo) - Date.parse(validFrom)).toBe((days + 1) * dayMs);
});

it('a member certificate has serverAuth, DNS names, a P-256 key and a SHA-256 signature', async () => {
  const member = await issue();
  expect(member.keyUsage).toContain('1.3.6.1.5.5.7.3.1');
  expect(member.subjectAltName).toContain('DNS:localhost');
  const ecdsaWithSha256 = Buffer.from('2a8648ce3d040302', 'hex');
  for (const { publicKey, raw } of [member, new X509Certificate(ca.cert)]) {
    expect(publicKey.asymmetricKeyDetails?.namedCurve).toBe('prime256v1');
    expect(raw.includes(ecdsaWithSha256)).toBe(true);
  }
});
