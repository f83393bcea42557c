import { expect, it } from 'vitest';
import { QuorateError } from '../../../src/base/errors.js';
import { authService, directoryService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { startAnalysisApi } from '../../server/config/analysis-api.js';
import { recordCalls } from '../../support/unary-calls.js';
import { inEmptyFolder, manifest, startSite, write } from './fixture.js';

const section = (name: string, count: number, entry: (n: number) => string) => [
  `${name}:`,
  ...Array.from({ length: count }, (_, n) => `  ${entry(n)}`),
];
const services = (count: number) => section('services', count, (n) => `prod/s${n}: {policy: least_request}`);

it('writes resources of one kind concurrently, and a role before its users', async () => {
  const site = await startSite();
  inEmptyFolder();
  write(
    manifest(
      ...services(40),
      ...section('users', 40, (n) => `u${n}: {roles: [r${39 - n}], person: p${n}}`),
      ...section('roles', 40, (n) => `r${n}: {grants: [config read prod/${n}]}`),
    ),
  );
  const { of, peakOf } = recordCalls();
  const { errors } = await site.converge();
  expect([authService.change, registryService.putService].map(peakOf)).toEqual([32, 32]);
  const besideUsers = of(authService.change).flatMap(({ request, beside }) => ('addUser' in request ? beside : []));
  expect(besideUsers.length).toBeGreaterThan(0);
  expect(besideUsers.filter(({ request }) => 'addRole' in request)).toEqual([]);
  expect(errors.match(/^done: /gm)).toHaveLength(120);
});

it('starts no write after a failure, and keeps the lock until those in flight have ended', async () => {
  const site = await startSite();
  inEmptyFolder();
  write(manifest(...services(40)));
  const { of } = recordCalls(({ method }) =>
    method === registryService.putService && of(method).length === 32
      ? Promise.reject(new QuorateError('NO_SPACE', 'the disk is full'))
      : undefined,
  );
  const { code, errors } = await site.quorate('apply shop --yes');
  expect(code).not.toBe(0);
  expect(errors).toContain('failed: create service prod/s31');
  expect(of(registryService.putService)).toHaveLength(32);
  expect(errors.match(/^done: /gm)).toHaveLength(31);
  expect(
    of(directoryService.unlock).map(({ beside }) =>
      beside.filter(({ method }) => method === registryService.putService),
    ),
  ).toEqual([[]]);
});

it('waits for a write rate quota instead of failing', async () => {
  const { client, quorate } = await startAnalysisApi();
  await client().quotas.set({ scope: 'anonymous' }, { writesPerSecond: 20 });
  inEmptyFolder();
  write(manifest(...services(32)));
  expect(await quorate('apply', 'shop', '--yes')).toEqual({ code: 0, output: expect.stringContaining('waiting: ') });
  expect((await quorate('plan', 'shop')).code).toBe(0);
});

it('gives up if other programs use up the quota every time', async () => {
  const { quorate } = await startAnalysisApi();
  inEmptyFolder();
  write(manifest(...services(1)));
  const rejection = new QuorateError('QUOTA_EXCEEDED', 'quota exceeded', { retryAfterMs: '1' });
  const { of } = recordCalls(({ method }) =>
    method === registryService.putService ? Promise.reject(rejection) : undefined,
  );
  expect((await quorate('apply', 'shop', '--yes')).output).toMatch(/failed: create service prod\/s0.*quota exceeded/s);
  expect(of(registryService.putService)).toHaveLength(11);
});
