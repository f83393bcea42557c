import type { ChangeKind, Omission } from '../../../base/change-kinds.js';
import type { Principal } from '../../../base/ids.js';
import type { CommandIn, Command as CommandOut } from '../../../wire/proto/gen/internal.js';
import type { ChangeEntry } from '../../model/change-entry.js';
import type { RequiredPermission } from '../../model/grant.js';
import type { Permissions } from '../../model/permissions.js';
import type { ResourceState } from '../changes/resource-entries.js';
import type { ChangeScope } from '../gate.js';
import type { Growth, GrowthKind } from '../growth.js';
import type { KeySpace } from '../kv/key-space.js';
import type { Parts } from '../parts.js';
import type { ErrorResult, Result } from '../types.js';

/** Command kinds, named after the fields of the Command message in proto/quorate/internal/command.proto. */
export type CommandKind = NonNullable<CommandOut['kind']>;

type Some<T> = readonly [T, ...T[]];

/** The kinds of entries that a command causes, the writes that it makes without one, or both. */
export type TimelineRule<C> =
  | {
      readonly entries: Some<ChangeKind>;
      /**
       * Reads the resources that the command may change, before and after it. Each difference becomes an entry. The
       * entries of documents, rules and instances need none, because they are derived from the revision's records.
       */
      readonly resources?: (parts: Parts, command: C) => readonly ResourceState[];
      readonly omits?: Some<Omission>;
    }
  | { readonly entries?: never; readonly resources?: never; readonly omits: Some<Omission> };

/** Says why an entry cannot be undone and what to do instead, or returns undefined if `quorate undo` reverts it. */
export type UndoRule = (entry: ChangeEntry) => string | undefined;

/** A rule for each kind of entry. An entry does not record its command, so all commands must share a kind's rule. */
export type UndoRules = Readonly<Partial<Record<ChangeKind, UndoRule>>>;

/** The entry names the earlier state, which src/server/undo writes again. */
export const restoresEarlier: UndoRule = () => undefined;
export const hasNoEntry: UndoRules = {};

/** The encoding, authorization, safeguards and state transition of one kind of command. */
export interface CommandType<K extends CommandKind, C> {
  toMessage(command: C): NonNullable<CommandIn[K]>;
  fromMessage(message: NonNullable<CommandOut[K]>): C;
  /**
   * Returns the feature level of a kind or a field that the last release lacks. The write path rejects the command below
   * it, and Call.execute waits for it first. It is no substitute for a check in `apply`, whose results at released
   * levels must never change.
   */
  level?(command: C): number | undefined;
  /**
   * Returns a required permission that the caller lacks, or undefined if there is none. Not called for administrators.
   */
  missingPermission(
    permissions: Permissions,
    command: C,
    parts: Parts,
    principal: Principal,
  ): RequiredPermission | undefined;
  /** Fills in the fields that depend on the current state. The functions below get the result, except `growth`. */
  complete?(parts: Parts, command: C): C;
  /** Rejects an invalid command, and changes nothing. Its errors take precedence over those of `scope`. */
  validate?(parts: Parts, command: C): ErrorResult | undefined;
  /** The scope of a valid command. From it, gate.ts decides whether a freeze or a release policy stops it. */
  readonly scope: ChangeScope | ((parts: Parts, command: C) => ChangeScope);
  readonly timeline: TimelineRule<C>;
  /** Covers the kinds that `timeline` names. The rules that several commands share are in changes/undo-rules.ts. */
  readonly undo: UndoRules;
  /**
   * Applies a command that has passed `validate` and the gate. A failed command leaves the state unchanged.
   * @param detail true if the full result is needed, including previous values and range results
   */
  apply(parts: Parts, command: C, detail: boolean): Result;
  /**
   * Runs the checks of `apply` up to that of the tenant quotas, and changes nothing. Without it, a command over a quota
   * is always rejected through the log.
   */
  check?(parts: Parts, command: C): ErrorResult | undefined;
  /** Estimates how much the command grows the state, before it is proposed. A GrowthKind alone means one short key. */
  growth(parts: Parts, command: C): Growth | GrowthKind;
}

/** Codec for commands that are stored in the log as JSON. Their field names are part of the log format. */
export const asJson = {
  toMessage: (command: object) => ({ json: JSON.stringify(command) }),
  fromMessage: <C>({ json }: { readonly json: string }) => JSON.parse(json) as C,
};

export function isLive(keys: KeySpace, key: Parameters<typeof keys.index.get>[0]): boolean {
  return keys.index.get(key)?.live ?? false;
}
