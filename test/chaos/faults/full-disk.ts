/** Fills a member's disk, which is a small dedicated file system. */
import { execFile, execFileSync } from 'node:child_process';
import { mkdir, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ExitCode } from '../../../src/base/errors.js';
import { endWithinMs, lastLine, type World } from '../world.js';
import type { Fault } from './fault.js';

const run = promisify(execFile);
/** Twice the state of a long run, because a snapshot is staged next to the old state. */
const sizeMiB = 1_024;
/** Large, because each write waits for a turn of the event loop, which the traffic keeps busy. */
const blockBytes = 64 << 20;

/** Mounts a dedicated file system for a member. Returns a function that unmounts it, or undefined if mounting fails. */
export async function mountDisk(world: World, member: string): Promise<(() => void) | undefined> {
  const directory = world.cluster.dataDirectory(member);
  await mkdir(directory, { recursive: true });
  try {
    await run('mount', ['-t', 'tmpfs', '-o', `size=${sizeMiB}m`, 'none', directory]);
    const unmount = () => {
      process.off('exit', unmount);
      execFileSync('umount', ['-l', directory]);
    };
    // An interrupted run must not leave it mounted.
    process.on('exit', unmount);
    return unmount;
  } catch (error) {
    console.log(`SKIPPED: the full-disk fault, because mounting failed: ${String(error)}`);
    return undefined;
  }
}

/** Returns a fault that always fills this member's disk. */
export function fullDisk(member: string): Fault {
  return {
    kind: 'full-disk',
    weight: 1,
    only: member,
    async inject(world) {
      const filler = path.join(world.cluster.dataDirectory(member), 'filler');
      const printed = world.cluster.output(member).length;
      world.expectEnd(member);
      await fill(filler);
      const code = await Promise.race([world.cluster.exitCode(member), delay(endWithinMs, 'none' as const)]);
      const output = world.cluster.output(member).slice(printed);
      const hasExited =
        code === ExitCode.DISK && /the disk is full; free some space and restart this member/.test(lastLine(output));
      // If it measures the disk just before that is full, it stops writing in time.
      const hasSteppedAside =
        code === 'none' && output.includes(`${member} has stepped aside because its disk is almost`);
      if (!hasExited && !hasSteppedAside)
        world.problem(
          `${member} with a full disk ${code === 'none' ? 'kept running' : `exited with code ${code}`}: ${lastLine(output)}`,
        );
      await world.kill(member);
      await rm(filler);
      await world.boot(member);
    },
  };
}

async function fill(file: string): Promise<void> {
  const block = Buffer.alloc(blockBytes);
  const handle = await open(file, 'w');
  try {
    for (;;) await handle.write(block);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
  } finally {
    await handle.close();
  }
}
