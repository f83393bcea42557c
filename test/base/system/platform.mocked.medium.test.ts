import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { sourceFiles } from '../../support/source-files.js';

vi.mock('node:child_process', () => ({ spawn: vi.fn(() => new EventEmitter()) }));
vi.mock('node:fs/promises', () => ({ rename: vi.fn() }));
vi.mock('node:timers/promises', () => ({ setTimeout: async () => {} }));

async function loadOn(name: NodeJS.Platform) {
  const { platform } = process;
  vi.resetModules();
  Object.defineProperty(process, 'platform', { value: name });
  try {
    return await import('../../../src/base/system/platform.js');
  } finally {
    Object.defineProperty(process, 'platform', { value: platform });
  }
}

const windows = await loadOn('win32');
const mac = await loadOn('darwin');
const failure = (code: string) => Object.assign(new Error(code), { code });
const spawned = () => vi.mocked(spawn).mock.lastCall ?? [];

beforeEach(() => void vi.resetAllMocks());

it('is the only module that depends on the operating system', () => {
  const dependent = sourceFiles('src').filter(({ text }) =>
    /process\.platform|\bos\.platform|'win32'|'darwin'/.test(text),
  );
  expect(dependent.map((file) => file.path)).toEqual(['src/base/system/platform.ts']);
});

describe('renamePath', () => {
  it('waits on Windows for another process to close the file', async () => {
    vi.mocked(rename).mockRejectedValueOnce(failure('EPERM')).mockRejectedValueOnce(failure('EBUSY'));
    await windows.renamePath('a', 'b');
    expect(rename).toHaveBeenCalledTimes(3);
  });

  it('gives up if the file stays open', async () => {
    vi.mocked(rename).mockRejectedValue(failure('EPERM'));
    await expect(windows.renamePath('a', 'b')).rejects.toThrow('EPERM');
  });

  it.each([
    ['ENOENT', windows],
    ['EPERM', mac],
  ])('does not retry a permanent %s', async (code, { renamePath }) => {
    vi.mocked(rename).mockRejectedValue(failure(code));
    await expect(renamePath('a', 'b')).rejects.toThrow(code);
    expect(rename).toHaveBeenCalledOnce();
  });
});

describe('programs on Windows', () => {
  const bin = mkdtempSync(path.join(tmpdir(), 'quorate bin-'));
  afterAll(() => rmSync(bin, { recursive: true }));
  for (const name of ['npm', 'npm.cmd', 'node.exe', 'node.cmd']) writeFileSync(path.join(bin, name), '');
  const env = { Path: `${path.join(bin, 'missing')}${path.delimiter}${bin}` };

  it.each(['npm', 'npm.cmd', path.join(bin, 'npm')])('runs the batch file %s with cmd.exe', (name) => {
    windows.spawnProgram(name, ['a b', 'x&y', 'c:\\', ''], { env });
    expect(spawned()).toEqual([
      expect.stringMatching(/System32.cmd\.exe$/),
      ['/d', '/v:off', '/s', '/c', `""${path.join(bin, 'npm.cmd')}" "a b" "x&y" "c:\\\\" """`],
      { env, windowsVerbatimArguments: true },
    ]);
  });

  it.each(['node', 'unknown'])('starts %s without a shell', (name) => {
    windows.spawnProgram(name, ['"%PATH%"'], { env });
    expect(spawned()).toEqual([name, ['"%PATH%"'], { env }]);
  });

  it.each(['%PATH%', '" & calc', 'a\nb'])('does not let cmd.exe interpret %j', (argument) => {
    expect(() => windows.spawnProgram('npm', [argument], { env })).toThrow('cmd.exe would interpret');
    expect(spawn).not.toHaveBeenCalled();
  });

  it('keeps the quotes of an editor command', () => {
    windows.spawnShell('"C:\\Program Files\\edit.exe" --wait', 'C:\\a b.json', {});
    expect(spawned()[1]).toContain('""C:\\Program Files\\edit.exe" --wait "C:\\a b.json""');
  });

  it('terminates the whole process tree, and drops signals that do not exist', () => {
    const child = { pid: 42, kill: vi.fn() } as Partial<ChildProcess> as ChildProcess;
    for (const signal of ['SIGWINCH', 'SIGHUP', 'SIGTERM'] as const) windows.signalChild(child, signal);
    expect(vi.mocked(spawn).mock.calls.map(([, args]) => args)).toEqual([['/pid', '42', '/t', '/f']]);
    expect(child.kill).not.toHaveBeenCalled();
    vi.mocked(spawn).mock.results[0]?.value.emit('error', failure('ENOENT'));
    expect(child.kill).toHaveBeenCalledOnce();
  });
});
