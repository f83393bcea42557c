import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

test.each([
  ['passes clean code', 'export const a = Math.PI;\n', 0, /^$/],
  ['fails on a notice', 'export const a = Math["PI"];\n', 1, /useLiteralKeys.*printed notices/s],
  ['fails on an error', 'debugger;\n', 1, /noDebugger/],
])('the lint step %s', (_, code, exitCode, errors) => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(path.join(cwd, 'a.js'), code);
  const { status, stderr } = spawnSync(process.execPath, [path.resolve('tools/lint.mjs')], { cwd, encoding: 'utf8' });
  expect(stderr).toMatch(errors);
  expect(status).toBe(exitCode);
});
