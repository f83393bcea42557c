/** The CLI's exit codes, which scripts depend on. `quorate help exit-codes` prints them. */
import { Code, ExitCode, FatalError, isDenial, QuorateError, reasons } from '../base/errors.js';
import { errorMessage } from '../base/thrown.js';
import { isReason } from '../client/errors.js';

export const CommandExit = {
  OK: 0,
  FAILED: 1,
  USAGE: 2,
  NOT_FOUND: 3,
  PRECONDITION: 4,
  UNAVAILABLE: 5,
  DENIED: 6,
  DIFFERENT: 7,
} as const;

const meanings: readonly (readonly [number, string])[] = [
  [CommandExit.OK, 'success'],
  [CommandExit.FAILED, 'the request failed or was rejected'],
  [CommandExit.USAGE, 'invalid command line; no request was sent'],
  [CommandExit.NOT_FOUND, 'the document, version, key, instance, member, user, role or token does not exist'],
  [CommandExit.PRECONDITION, 'a precondition failed, such as --if-version; nothing was changed'],
  [CommandExit.UNAVAILABLE, 'no response within --timeout, no member reachable, or no leader'],
  [CommandExit.DENIED, 'not authenticated, wrong password or token, or permission denied'],
  [CommandExit.DIFFERENT, 'plan, apply: the cluster differs from the directory, or a release or review is pending'],
  [
    ExitCode.DATA,
    'the data directory is corrupt, not empty, or belongs to another member; or the snapshot file is corrupt',
  ],
  [ExitCode.PORT, 'up, member: cannot listen on an address'],
  [ExitCode.BUG, 'up, member: a bug in Quorate'],
  [ExitCode.DISK, 'the disk is full or a write failed'],
  [ExitCode.SETTINGS, 'the settings file is missing or invalid'],
];

/** Formats the exit code table for the help. */
export function exitCodeHelp(): string {
  return ['Exit codes:', ...meanings.map(([code, meaning]) => `  ${String(code).padStart(2)}  ${meaning}`)].join('\n');
}

/** An error that the CLI itself detects, with a message and an exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  constructor(
    message: string,
    readonly exitCode: number = CommandExit.FAILED,
  ) {
    super(message);
  }
}

/** Returns the error for an invalid command line. */
export function usage(message: string): CommandError {
  return new CommandError(message, CommandExit.USAGE);
}

/** Thrown when a child program exits. The CLI exits with the same code and prints no error. */
export class ProgramExit extends Error {
  override readonly name = 'ProgramExit';
  constructor(readonly exitCode: number) {
    super(`the program exited with code ${exitCode}`);
  }
}

/** Maps any error that a command throws to an exit code. */
export function exitCodeOf(error: unknown): number {
  if (error instanceof CommandError || error instanceof FatalError) return error.exitCode;
  if (!(error instanceof QuorateError)) return CommandExit.FAILED;
  if (isDenial(error.reason)) return CommandExit.DENIED;
  // This reason has the code INVALID_ARGUMENT, as in etcd.
  if (error.reason === 'KEY_NOT_FOUND') return CommandExit.NOT_FOUND;
  // OUTCOME_UNKNOWN keeps the exit code of the error that it replaces, unless that is a denial.
  const { lastError = '', denial } = error.metadata;
  switch (isReason(lastError) && !denial ? reasons[lastError] : error.code) {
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
  ['LOGIN_REQUIRED', '; run "quorate login", use --user or --token-file, or set QUORATE_USER or QUORATE_TOKEN'],
  [
    'LOGIN_FAILED',
    '; an administrator can set a new password with "quorate user passwd", or with "quorate auth reset" if locked out',
  ],
  ['TOKEN_EXISTS', '; to replace a token, create one with another name, then revoke the old one'],
  ['INVALID_TOKEN', '; create a new token with "quorate token create"'],
  [
    'PERMISSION_DENIED',
    '; "quorate whoami" shows your permissions, and an administrator can add one with "quorate grant"',
  ],
]);

const nextSteps = new Map([
  [
    'PART_NEEDED',
    '"quorate config edit DOCUMENT" edits its own values, and "quorate config get DOCUMENT --overrides" prints them',
  ],
  ['UNREACHABLE', '"quorate up" starts a cluster in this directory; "quorate doctor" diagnoses problems'],
  ['OUTCOME_UNKNOWN', 'check whether the change was made before you repeat it; "quorate changes" lists recent changes'],
  ['NO_QUORUM', '"quorate status" shows which members are unreachable'],
  ['CONFIG_NOT_FOUND', '"quorate config list" lists the existing documents'],
  ['VERSION_NOT_FOUND', '"quorate config history DOCUMENT" shows the versions'],
  ['VERSION_MISMATCH', '"quorate config diff DOCUMENT" shows the last change'],
  ['KEY_NOT_FOUND', '"quorate kv ls" lists the raw keys, and "quorate config get" reads documents'],
  ['REVISION_MISMATCH', '"quorate kv get KEY --json" shows the current value and revision'],
  ['PROPOSAL_NOT_FOUND', '"quorate config proposals --all" lists the proposal IDs'],
  ['INSTANCE_NOT_FOUND', '"quorate service instances NAMESPACE/SERVICE" lists the instance IDs'],
]);

/** A misspelled name is not found, or is denied if the user's permissions cover only the correct one. */
export function mayBeTypo(error: unknown): error is Error {
  const isDenied = error instanceof QuorateError && error.reason === 'PERMISSION_DENIED';
  return isDenied || exitCodeOf(error) === CommandExit.NOT_FOUND;
}

/** The "did you mean" line for an error. It is looked up while the command is still connected, and printed later. */
export const suggestions = new WeakMap<Error, string | undefined>();

/** Suggests a command to run after an error. */
export function nextStep(error: unknown): string | undefined {
  return error instanceof QuorateError ? nextSteps.get(error.reason) : undefined;
}

/**
 * Formats an error on one line, followed by its machine-readable reason.
 * @param loginAdvice set if the command used a saved login
 */
export function errorLine(error: unknown, loginAdvice?: string): string {
  if (loginAdvice && error instanceof QuorateError && error.reason === 'INVALID_TOKEN')
    return `error: your login has expired or was ended; ${loginAdvice}  (${error.reason})`;
  if (error instanceof QuorateError) return `error: ${oneLine(error.message)}${hintFor(error)}  (${error.reason})`;
  return `error: ${oneLine(errorMessage(error))}`;
}

/** A denial names a token if only the token's own grants are too narrow, in which case no administrator need act. */
function hintFor({ reason, metadata }: QuorateError): string {
  return metadata.token === undefined ? (hints.get(metadata.denial ?? reason) ?? '') : '';
}

function oneLine(text: string): string {
  return text.replaceAll(/\s*\n\s*/g, ' ').trim();
}
