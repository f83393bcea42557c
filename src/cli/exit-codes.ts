/** What the command's exit code says; scripts branch on it. `quorate help exit-codes` prints this table. */
import { Code, ExitCode, FatalError, isDenial, QuorateError } from '../base/errors.js';

export const CommandExit = {
  OK: 0,
  FAILED: 1,
  USAGE: 2,
  NOT_FOUND: 3,
  PRECONDITION: 4,
  UNAVAILABLE: 5,
  DENIED: 6,
} as const;

const meanings: readonly (readonly [number, string])[] = [
  [CommandExit.OK, 'done'],
  [CommandExit.FAILED, 'the cluster refused the call, or the call failed'],
  [CommandExit.USAGE, 'the command line is wrong; nothing was sent'],
  [CommandExit.NOT_FOUND, 'the document, version, instance, member, user, role or token does not exist'],
  [CommandExit.PRECONDITION, 'a condition did not hold, such as --if-version; nothing was changed'],
  [CommandExit.UNAVAILABLE, 'no answer within --timeout, no member reachable, or no leader'],
  [CommandExit.DENIED, 'not logged in, a wrong password or token, or a grant is lacking'],
  [ExitCode.DATA, 'the data directory is damaged, in the way, or of another member; or the snapshot is damaged'],
  [ExitCode.PORT, 'up, member: an address cannot be listened on'],
  [ExitCode.BUG, 'up, member: a bug in Quorate'],
  [ExitCode.DISK, 'the disk is full or a write failed'],
  [ExitCode.SETTINGS, 'the settings file is missing or wrong'],
];

/** The table as text, for the help. */
export function exitCodeHelp(): string {
  return ['Exit codes:', ...meanings.map(([code, meaning]) => `  ${String(code).padStart(2)}  ${meaning}`)].join('\n');
}

/** A failure that the command itself found: one sentence and an exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  constructor(
    message: string,
    readonly exitCode: number = CommandExit.FAILED,
  ) {
    super(message);
  }
}

/** A program that was run has ended: its exit code is the command's, and there is nothing to complain of. */
export class ProgramExit extends Error {
  override readonly name = 'ProgramExit';
  constructor(readonly exitCode: number) {
    super(`the program ended with ${exitCode}`);
  }
}

/** The exit code for whatever a command threw. */
export function exitCodeOf(error: unknown): number {
  if (error instanceof CommandError || error instanceof FatalError) return error.exitCode;
  if (!(error instanceof QuorateError)) return CommandExit.FAILED;
  if (isDenial(error.reason)) return CommandExit.DENIED;
  switch (error.code) {
    case Code.NOT_FOUND:
      return CommandExit.NOT_FOUND;
    case Code.FAILED_PRECONDITION:
      return CommandExit.PRECONDITION;
    case Code.UNAVAILABLE:
    case Code.DEADLINE_EXCEEDED:
      return CommandExit.UNAVAILABLE;
    default:
      return CommandExit.FAILED;
  }
}

const hints = new Map([
  ['LOGIN_REQUIRED', '; give --user or --token-file, or set QUORATE_USER or QUORATE_TOKEN'],
  [
    'LOGIN_FAILED',
    '; an administrator sets a new one with "quorate user passwd", or if locked out with "quorate auth reset"',
  ],
  ['TOKEN_EXISTS', '; to replace a token, make one of another name, then revoke the old one'],
  ['INVALID_TOKEN', '; "quorate token create" makes a new token'],
  ['PERMISSION_DENIED', '; "quorate whoami" shows your grants, and an administrator adds one with "quorate grant"'],
]);

const nextSteps = new Map([
  ['PART_NEEDED', '"quorate config edit DOCUMENT" changes the own part, "quorate config get DOCUMENT --own" prints it'],
  ['UNREACHABLE', '"quorate up" runs a cluster in this folder; "quorate doctor" looks for what is wrong'],
  ['NO_QUORUM', '"quorate status" shows which members are missing'],
  ['CONFIG_NOT_FOUND', '"quorate config namespaces" and "quorate config ls NAMESPACE" show what there is'],
  ['VERSION_NOT_FOUND', '"quorate config history DOCUMENT" shows the versions'],
  ['VERSION_MISMATCH', '"quorate config diff DOCUMENT" shows the last change'],
  ['PROPOSAL_NOT_FOUND', '"quorate config proposals --all" shows the ids'],
  ['INSTANCE_NOT_FOUND', '"quorate service instances NAMESPACE/SERVICE" shows the ids'],
]);

/** A command that helps on from a failure. */
export function nextStep(error: unknown): string | undefined {
  return error instanceof QuorateError ? nextSteps.get(error.reason) : undefined;
}

/** One line for people: what failed, and the reason that programs know it by. */
export function errorLine(error: unknown): string {
  if (error instanceof QuorateError)
    return `error: ${oneLine(error.message)}${hints.get(error.metadata.denial ?? error.reason) ?? ''}  (${error.reason})`;
  return `error: ${oneLine(error instanceof Error ? error.message : String(error))}`;
}

function oneLine(text: string): string {
  return text.replaceAll(/\s*\n\s*/g, ' ').trim();
}
