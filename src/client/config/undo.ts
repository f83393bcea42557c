import { type UndoDocumentsRequestIn, type UndoResponse, undoService } from '../../wire/proto/gen/quorate.js';
import { plainUndo, type UndoPlan } from '../../wire/proto/plain-undo.js';
import { flag, integer, invalidArgument, milliseconds, text } from '../checks.js';
import type { Procedure } from '../connection/client-call.js';
import type { Connection } from '../connection/connection.js';
import { adoptionOf, type Uptake, type WaitOptions } from './adoption.js';
import type { MutationOptions } from './config-changes.js';
import { refOf } from './config-changes.js';

/** Options for `config.undo` and `changes.undo`. */
export interface UndoOptions extends MutationOptions, WaitOptions {
  /** Returns the plan without changing anything. */
  readonly dryRun?: boolean | undefined;
  /** The `token` of a dry run. The undo fails with UNDO_CONFLICT if the plan is no longer the same. */
  readonly ifPlan?: string | undefined;
  /** Skips the steps that are `blocked`. Otherwise they cause UNDO_BLOCKED. */
  readonly partial?: boolean | undefined;
  /**
   * Also takes the steps that have `changedSince`. Otherwise they cause UNDO_CONFLICT. For a service, it also skips the
   * trial of changed health checks and the minimum of usable instances.
   */
  readonly force?: boolean | undefined;
  /** A reason to bypass the freeze, release policy or review that blocks a step. Requires `config override`. */
  readonly override?: string | undefined;
}

/** Options for `changes.undo`. */
export interface UndoChangeOptions extends UndoOptions {
  /** Also undoes the other entries of the entry's group, such as the documents that were published with it. */
  readonly whole?: boolean | undefined;
}

/** Selects documents and the state that they return to. Without `name`, `key` or `prefix`, it selects the whole namespace. */
export interface UndoSelection {
  /** One document's full name, in place of `namespace` and `key`. */
  readonly name?: string | undefined;
  readonly namespace?: string | undefined;
  readonly key?: string | undefined;
  readonly prefix?: string | undefined;
  /**
   * A time, a duration before now such as `30m`, or for one document a version. Without it, the document's last change is
   * undone.
   */
  readonly to?: Date | string | number | undefined;
  /** For one document: the version that the document must have. */
  readonly ifVersion?: number | undefined;
  /** Also undoes the rest of each change that this rolls back, such as the documents that were published with these. */
  readonly whole?: boolean | undefined;
}

/** The result of an undo. */
export interface Undone extends UndoPlan {
  /** Adoption by consumers, if `waitMs` was given and documents have changed. */
  readonly uptake?: Uptake;
}

type Common = Pick<UndoDocumentsRequestIn, 'options' | 'requestId'>;

/** Planning validates every document, and a large undo writes many revisions. */
const minTimeoutMs = 60_000;

export async function undoDocuments(
  connection: Connection,
  selected: string | UndoSelection,
  options: UndoOptions = {},
): Promise<Undone> {
  const selection = typeof selected === 'string' ? { name: selected } : selected;
  const { name, prefix = '', to, ifVersion, whole = false } = selection;
  const { namespace, key } = name === undefined ? selection : refOf(name);
  // On the wire, these would select the whole namespace and the previous version.
  if (key === '') throw invalidArgument('key', 'a key that is not empty', key);
  const time = to instanceof Date ? to.toJSON() : to;
  if (time !== undefined && !time) throw invalidArgument('to', 'a time or a version', to);
  const request = {
    namespace: text(namespace, 'namespace'),
    key: text(key ?? '', 'key'),
    prefix: text(prefix, 'prefix'),
    ...(typeof time === 'number' ? { toVersion: time } : { to: text(time ?? '', 'to') }),
    ifVersion,
    whole: flag(whole, 'whole'),
  };
  return send(connection, undoService.documents, request, options);
}

export async function undoChange(connection: Connection, id: number, options: UndoChangeOptions = {}): Promise<Undone> {
  return send(
    connection,
    undoService.change,
    { id: integer(id, 'id'), whole: flag(options.whole ?? false, 'whole') },
    options,
  );
}

function send<Req extends object>(
  connection: Connection,
  method: Procedure<Req & Common, UndoResponse, Undone>['method'],
  request: Req,
  options: UndoOptions,
): Promise<Undone> {
  const { dryRun = false, partial = false, force = false, ifPlan, override, author, comment, commit } = options;
  const waitMs = options.waitMs == null ? 0 : Math.max(1, Math.ceil(milliseconds(options.waitMs, 'waitMs')));
  const flags = { dryRun: flag(dryRun, 'dryRun'), partial: flag(partial, 'partial'), force: flag(force, 'force') };
  const timeoutMs = options.timeoutMs ?? Math.max(connection.timeoutMs, minTimeoutMs) + waitMs;
  const convert = (response: UndoResponse): Undone => ({
    ...plainUndo(response),
    ...(response.uptake && { uptake: adoptionOf(response.uptake) }),
  });
  return connection.unary(
    // A second attempt beside the first would conflict with it.
    { method, convert, hedgeAfterMs: timeoutMs, writes: !flags.dryRun },
    {
      ...request,
      options: { ...flags, ifPlan, override, author, comment, commit, waitMs },
      requestId: connection.nextRequestId(),
    },
    { ...options, timeoutMs },
  );
}
