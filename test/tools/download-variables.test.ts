import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { downloadVariables, setAsideDownloadVariables } from '../../tools/download-variables.mjs';
import { runOrThrow } from '../compat/processes.js';

const proxy = 'http://127.0.0.1:1';
const corporate = {
  NODE_EXTRA_CA_CERTS: 'ca.pem',
  http_proxy: proxy,
  HTTPS_PROXY: proxy,
  grpc_proxy: proxy,
  ALL_PROXY: proxy,
  no_proxy: '.internal',
};

// CI sets a proxy for `npm test`.
test("tests do not inherit the host's proxy or extra certificates", () => {
  expect(Object.keys(corporate).filter((name) => name in process.env)).toEqual([]);
});

// The pipeline sets them aside, and then Vitest does.
test.each([{}, corporate])('downloads get %j back after it is set aside twice', (original) => {
  const env = { ...original, GOPROXY: 'off', npm_config_proxy: proxy };
  setAsideDownloadVariables(env);
  setAsideDownloadVariables(env);
  expect(Object.keys(env).filter((name) => !name.startsWith('QUORATE_'))).toEqual(['GOPROXY', 'npm_config_proxy']);
  expect(downloadVariables(env)).toEqual(original);
});

test("only package managers get the caller's proxy, and a test's own one wins", async () => {
  const directory = temporaryDirectory();
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await removeDirectory(directory);
  });
  for (const name of ['npm', 'go', 'python'])
    writeFileSync(path.join(directory, name), '#!/bin/sh\nprintf %s "$http_proxy"\n', { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  vi.stubEnv('QUORATE_DOWNLOAD_http_proxy', proxy);
  const python = path.join(directory, 'python');
  for (const command of [
    ['npm', 'ci'],
    ['go', 'build'],
    [python, '-m', 'pip', 'install'],
  ])
    expect(await runOrThrow(command)).toBe(proxy);
  expect(await runOrThrow([python, 'client.py'])).toBe('');
  expect(await runOrThrow(['npm', 'ci'], { env: { http_proxy: 'own' } })).toBe('own');
});
