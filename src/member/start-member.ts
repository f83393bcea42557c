/** Starts a member with as little of the program as can be, and turns the way it ended into an exit code. */

import { ExitCode, FatalError } from '../base/errors.js';
import type { Log } from '../base/log.js';
import { VerifiedFiles } from '../storage/leveldb-files/open-files.js';
import { firstEndSignal } from './end-signals.js';
import { createLog, type ProcessLog } from './log.js';
import type { Member } from './member.js';
import type { Joining } from './open-member.js';
import { withoutDisabledProtocols } from './settings/disabled-protocols.js';
import { joinSettings } from './settings/join.js';
import { listeningOn } from './settings/listening.js';
import { loadSettings, type Settings } from './settings/settings.js';

/** Who starts: a member of a settings file, or one that joins. */
export type MemberStart =
  | {
      readonly settingsPath: string;
      /** Name of the member in the settings. */
      readonly name: string;
    }
  | Joining;

export type RunOptions = MemberStart & {
  /** Bytes of data that it takes, whatever the settings say. */
  readonly quotaBytes?: number | undefined;
  /** See Settings. */
  readonly listenHost?: string | undefined;
};

/**
 * Runs a member until SIGINT or SIGTERM, or until its terminal goes. A leader hands over before it stops.
 * @returns the exit code
 */
export async function runMember(options: RunOptions): Promise<ExitCode> {
  let log: ProcessLog | undefined;
  let member: Member | undefined;
  const stop = new Promise<string>((resolve) => firstEndSignal(resolve, ignore));
  try {
    const joining = 'newcomer' in options ? options : undefined;
    const found = 'newcomer' in options ? joinSettings(options.newcomer) : loadSettings(options.settingsPath);
    const settings = {
      ...withoutDisabledProtocols(listeningOn(options.listenHost, found)),
      quotaBytes: options.quotaBytes ?? found.quotaBytes,
    };
    const wanted = 'newcomer' in options ? options.newcomer.name : options.name;
    const self = settings.members.find(({ name }) => name === wanted);
    if (!self) throw unknownMember(wanted, settings);
    const opened = createLog({ level: settings.log.level, format: settings.log.format, name: self.name });
    log = opened;
    for (const note of settings.notes) log.warn({}, note);
    // They are verified while the rest of the program is loaded, which takes as long.
    const files = VerifiedFiles.open(self.dataDirectory);
    // Whoever opens the store hears of it.
    files.catch(() => undefined);
    const run = import('./member.js').then((module) => {
      member = new module.Member(settings, self, joining, opened, files, stop);
      return member.run();
    });
    const early = stop.then((signal) => {
      if (member?.hasBegun) return run;
      opened.info({ signal }, 'stopped while it was starting');
      return ExitCode.OK;
    });
    return await Promise.race([run, early]);
  } catch (error) {
    return report(error, log);
  } finally {
    await log?.close();
  }
}

/** A SIGHUP that somebody has sent: other programs read their settings again then. */
function ignore(): void {}

function unknownMember(name: string, { file, members }: Settings): FatalError {
  const names = members.map((member) => member.name).join(', ');
  return new FatalError(`${file} has no member "${name}"; it has ${names}`, ExitCode.SETTINGS);
}

/** Says what ended the member: one sentence for a failure of the environment, everything for a bug. */
function report(error: unknown, log: Log | undefined): ExitCode {
  if (error instanceof FatalError) {
    if (log) log.error({}, error.message);
    else process.stderr.write(`error: ${error.message}\n`);
    return error.exitCode;
  }
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  if (log) log.error({ stack: text }, 'a bug: this member stops before it does harm');
  else process.stderr.write(`${text}\n`);
  return ExitCode.BUG;
}
