/**
 * The age of a member's stored state across restarts. It is normally the time since the last write. A member that is
 * cut off also writes, for example when it starts, so it records in a file since when it has been stale.
 */
import { readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Serial } from '../base/async/serial.js';
import type { Log } from '../base/log.js';
import { errorMessage } from '../base/thrown.js';
import type { FreshnessOptions } from '../server/call/freshness.js';

/** @param downMs the time since the data directory was last written */
export function stateAge(directory: string, downMs: number, log: Log): FreshnessOptions {
  const file = path.join(directory, 'stale-since');
  let staleSince: number | undefined;
  // Asynchronous, because a stalled disk may be the reason that there is no quorum.
  const writes = new Serial();
  const record = async (): Promise<void> => {
    try {
      await (staleSince === undefined ? rm(file, { force: true }) : writeFile(file, `${staleSince}\n`));
    } catch (error) {
      log.warn({ file, cause: errorMessage(error) }, "cannot record the age of this member's state");
    }
  };
  const onChange = (staleMs: number): void => {
    if (staleMs > 0) log.warn({ staleMs }, 'this member is cut off; serving service discovery from local state');
    else if (staleSince !== undefined) log.info({}, 'this member is in contact with a quorum again, and has caught up');
    staleSince = staleMs > 0 ? Date.now() - staleMs : undefined;
    void writes.runShared(record);
  };
  return { ageAtStartMs: Math.max(downMs, recordedAgeMs(file)), onChange };
}

function recordedAgeMs(file: string): number {
  try {
    const text = readFileSync(file, 'latin1');
    return /^\d{1,15}\n$/.test(text) ? Date.now() - Number(text) : 0;
  } catch {
    return 0;
  }
}
