import type { Principal } from '../../base/ids.js';
import type { Need } from '../../model/grant.js';
import type { Rights } from '../../model/rights.js';
import type { CommandIn, Command as CommandOut } from '../../proto/command.js';
import type { KeySpace } from '../key-space.js';
import type { Parts } from '../parts.js';
import type { Result } from '../types.js';

/** Kinds of commands, named like their fields in the message Command (proto/quorate/internal/command.proto). */
export type Kind = NonNullable<CommandOut['kind']>;

/**
 * What a command does to the size of the state. `new`: something more is there afterwards. `change`: something that is there gets another version, which a
 * compaction gives back. `none`: it frees room, or keeps alive what is there.
 */
export type Growth = 'none' | 'change' | 'new';

/** All that there is to know of one kind of command; its file has its fields, too. */
export interface CommandType<K extends Kind, C> {
  toMessage(command: C): NonNullable<CommandIn[K]>;
  fromMessage(message: NonNullable<CommandOut[K]>): C;
  /** What its caller needs and does not have; undefined: nothing. Not asked about administrators. */
  lacks(rights: Rights, command: C, parts: Parts, principal: Principal): Need | undefined;
  /**
   * A command that fails changes nothing.
   * @param detail somebody wants the whole result
   */
  apply(parts: Parts, command: C, detail: boolean): Result;
  /** Told before the command enters the log, by the state as it is then: what changes until it is applied may make it wrong, which costs a key or two. */
  growth(keys: KeySpace, command: C): Growth;
}

/** For commands that the log has as JSON: the names of their fields are part of the format. */
export const asJson = {
  toMessage: (command: object) => ({ json: JSON.stringify(command) }),
  fromMessage: <C>({ json }: { readonly json: string }) => JSON.parse(json) as C,
};

export function isLive(keys: KeySpace, key: Parameters<typeof keys.index.get>[0]): boolean {
  return keys.index.get(key)?.live ?? false;
}
