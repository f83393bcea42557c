import * as fs from 'node:fs';
import * as promises from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { SyncDirectory } from '../../../src/programs/sync/directory.js';
import { documentsOf, scope } from './documents.js';

vi.mock('node:fs', async (original) => {
  const actual = await original<typeof fs>();
  return { ...actual, readFile: vi.fn(actual.readFile) };
});
vi.mock('node:fs/promises', async (original) => {
  const actual = await original<typeof promises>();
  return { ...actual, readFile: vi.fn(actual.readFile), open: vi.fn(actual.open) };
});

async function start() {
  const home = fs.mkdtempSync(path.join(tmpdir(), 'quorate-sync-'));
  const directory = await SyncDirectory.open(home, scope, () => {});
  onTestFinished(async () => {
    await directory.unlock();
    fs.rmSync(home, { recursive: true });
  });
  const install = (changing: string) =>
    directory.install({ documents: documentsOf({ same: 'old', changing }), holds: [] });
  await install('1');
  await directory.commit();
  const at = (name: string) => path.join(home, name);
  const kept = () =>
    fs
      .readdirSync(at('..quorate'))
      .filter((name) => name.startsWith('kept-'))
      .map((name) => fs.readFileSync(at(`..quorate/${name}/same`), 'utf8'));
  return { directory, install, at, kept };
}

it('opens an unchanged file once for a change', async () => {
  const { directory, install } = await start();
  vi.clearAllMocks();
  await install('2');
  await directory.commit();
  const opened = [fs.readFile, promises.readFile, promises.open].flatMap((each) =>
    vi.mocked(each).mock.calls.map(([file]) => path.basename(String(file))),
  );
  expect(opened.filter((name) => name === 'same')).toHaveLength(1);
});

it('notices an edit that keeps the size and the modification time', async () => {
  const { directory, install, at, kept } = await start();
  const { atime, mtime } = fs.statSync(at('same'));
  fs.writeFileSync(at('same'), 'new');
  fs.utimesSync(at('same'), atime, mtime);
  await install('2');
  await directory.commit();
  expect([fs.readFileSync(at('same'), 'utf8'), kept()]).toEqual(['old', ['new']]);
});

it.each(['in place', 'by replacing the file'])('loses no edit that is made %s during a reload', async (how) => {
  const { directory, install, at, kept } = await start();
  const file = fs.realpathSync(at('same'));
  await install('2');
  if (how !== 'in place') fs.rmSync(file);
  fs.writeFileSync(file, 'new');
  await directory.commit();
  await install('3');
  await directory.commit();
  expect([fs.readFileSync(at('same'), 'utf8'), kept()]).toEqual(['old', ['new']]);
});
