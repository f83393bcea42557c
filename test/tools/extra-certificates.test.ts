import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { downloadVariables, setAsideExtraCertificates } from '../../tools/extra-certificates.mjs';
import { npm } from '../compat/npm.js';

test("tests do not inherit the host's extra certificates", () => {
  expect(process.env.NODE_EXTRA_CA_CERTS).toBeUndefined();
});

// The pipeline sets them aside, and then Vitest does.
test.each([{}, { NODE_EXTRA_CA_CERTS: 'ca.pem' }])('downloads get %j back after it is set aside twice', (original) => {
  const env = { ...original };
  setAsideExtraCertificates(env);
  setAsideExtraCertificates(env);
  expect(env).not.toHaveProperty('NODE_EXTRA_CA_CERTS');
  expect(downloadVariables(env)).toEqual(original);
});

test('npm gets the certificates when it builds a release', async () => {
  const directory = temporaryDirectory();
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await removeDirectory(directory);
  });
  writeFileSync(path.join(directory, 'npm'), '#!/bin/sh\necho "$NODE_EXTRA_CA_CERTS"\n', { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  vi.stubEnv('QUORATE_DOWNLOAD_CA_CERTS', 'ca.pem');
  expect(await npm(['ci'], directory)).toBe('ca.pem\n');
});
