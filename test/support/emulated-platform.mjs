/**
 * Makes a Linux process behave like one on Windows or macOS: node --import emulated-platform.mjs?win32 (or ?darwin).
 * The rules follow libuv's src/win/fs.c and src/win/process.c, and LevelDB's env_win.cc. Paths keep their POSIX form.
 */
import { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import promises from 'node:fs/promises';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import path from 'node:path';

const emulated = new URL(import.meta.url).search.slice(1);
const real = { ...fs };
const UV_FS_O_EXLOCK = 0x1000_0000;
/** The descriptors that Node.js opened. Unlike LevelDB's, they allow the file to be deleted. */
const nodeHandles = new Set();

// Load the Linux build of LevelDB before the platform changes.
createRequire(import.meta.url)('level');
Object.defineProperty(process, 'platform', { value: emulated });

function failure(code, call, file = '') {
  return Object.assign(new Error(`${code}: rejected by emulated ${emulated}, ${call} '${file}'`), { code });
}

/** Runs `check` before the synchronous and the promise version of a function. */
function before(name, check) {
  const [sync, promised] = [fs[`${name}Sync`], promises[name]];
  fs[`${name}Sync`] = (...args) => {
    check(...args);
    return sync(...args);
  };
  promises[name] = async (...args) => {
    check(...args);
    return promised(...args);
  };
}

function hide(pattern) {
  for (const name of ['readFile', 'readdir', 'open'])
    before(name, (file) => {
      if (pattern.test(String(file)) && !isInspecting) throw failure('ENOENT', name, file);
    });
}

let isInspecting = false;

/** Reads a file in /proc. Node's readFileSync may call the patched openSync. */
function inspect(file) {
  isInspecting = true;
  try {
    return real.readFileSync(file, 'latin1');
  } finally {
    isInspecting = false;
  }
}

/** The descriptors of this process that refer to `place`, or to a file below it. */
function openAt(place) {
  const wanted = path.resolve(String(place));
  const inode = real.lstatSync(wanted, { throwIfNoEntry: false });
  return real.readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      const file = real.readlinkSync(`/proc/self/fd/${fd}`);
      const { ino, dev, nlink } = real.statSync(`/proc/self/fd/${fd}`);
      const isMatch = (ino === inode?.ino && dev === inode.dev) || file.startsWith(`${wanted}/`);
      return isMatch && nlink > 0 ? { fd: Number(fd), file } : [];
    } catch {
      return [];
    }
  });
}

function isWritable(fd) {
  return (Number.parseInt(/^flags:\s*(\d+)/m.exec(inspect(`/proc/self/fdinfo/${fd}`))[1], 8) & 3) !== 0;
}

function isHeldByLevelDb({ fd }) {
  return ![...nodeHandles].some((handle) => handle.fd === fd) && isWritable(fd);
}

async function emulateWindowsFiles() {
  hide(/^\/(?:proc|dev)\//);
  before('symlink', (_target, file) => {
    throw failure('EPERM', 'symlink', file);
  });
  before('rename', (from, to) => {
    const isDirectory = real.statSync(from, { throwIfNoEntry: false })?.isDirectory();
    if (openAt(to).length > 0 || openAt(from).some((open) => isDirectory || isHeldByLevelDb(open)))
      throw failure('EPERM', 'rename', from);
  });
  for (const name of ['rm', 'unlink'])
    before(name, (file) => {
      if (openAt(file).some(isHeldByLevelDb)) throw failure('EBUSY', name, file);
    });

  const { open } = promises;
  promises.open = async (file, flags, mode) => {
    const isExclusive = typeof flags === 'number' && (flags & UV_FS_O_EXLOCK) !== 0;
    const inode = isExclusive ? real.statSync(file, { throwIfNoEntry: false })?.ino : undefined;
    if (inode !== undefined && inspect('/proc/locks').includes(`:${inode} `)) throw failure('EBUSY', 'open', file);
    const handle = await open(file, isExclusive ? flags & ~UV_FS_O_EXLOCK : flags, mode);
    nodeHandles.add(handle);
    return handle.once('close', () => nodeHandles.delete(handle));
  };

  const sample = await open(process.execPath);
  const FileHandle = Object.getPrototypeOf(sample);
  await sample.close();
  for (const name of ['sync', 'datasync']) {
    const sync = FileHandle[name];
    FileHandle[name] = async function syncIfWritable() {
      if (!isWritable(this.fd)) throw failure('EPERM', 'fsync');
      return sync.call(this);
    };
  }
  for (const name of ['statSync', 'fstatSync'])
    fs[name] = (...args) => {
      const stats = real[name](...args);
      if (typeof stats?.mode === 'number') stats.mode |= 0o666;
      return stats;
    };
}

function emulateWindowsSignals() {
  const terminating = (signal = 'SIGTERM') => {
    if (signal === 0) return 0;
    if (!['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGKILL'].includes(signal)) throw failure('ENOSYS', 'kill');
    return 'SIGKILL';
  };
  const [{ kill: killChild }, { kill }] = [ChildProcess.prototype, process];
  ChildProcess.prototype.kill = function terminate(signal) {
    return killChild.call(this, terminating(signal));
  };
  process.kill = (pid, signal) => {
    if (pid < 0) throw failure('ESRCH', 'kill');
    return kill(pid, terminating(signal));
  };
}

function limitSocketPaths(maxBytes) {
  const { listen } = Server.prototype;
  Server.prototype.listen = function listenIfShort(place, ...rest) {
    if (typeof place === 'string' && Buffer.byteLength(place) > maxBytes) throw failure('EINVAL', 'listen', place);
    return listen.call(this, place, ...rest);
  };
}

if (emulated === 'win32') {
  await emulateWindowsFiles();
  emulateWindowsSignals();
  limitSocketPaths(0);
} else {
  hide(/^\/proc\//);
  limitSocketPaths(103);
}
syncBuiltinESMExports();
