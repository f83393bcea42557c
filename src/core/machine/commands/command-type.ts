import type { Principal } from '../../../base/ids.js';
import type { CommandIn, Command as CommandOut } from '../../../wire/proto/gen/internal.js';
import type { Need } from '../../model/grant.js';
import type { Rights } from '../../model/rights.js';
import type { Growth, GrowthKind } from '../growth.js';
import type { KeySpace } from '../kv/key-space.js';
import type { Parts } from '../parts.js';
import type { Result } from '../types.js';

/** Kinds of commands, named like their fields in the message Command (proto/quorate/internal/command.proto). */
export type Kind = NonNullable<CommandOut['kind']>;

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
  /** Estimated from the state before the command enters the log. A bare kind stands for one key with a short name. */
  growth(parts: Parts, command: C): Growth | GrowthKind;
}

/** For commands that the log has as JSON: the names of their fields are part of the format. */
export const asJson = {
  toMessage: (command: object) => ({ json: JSON.stringify(command) }),
  fromMessage: <C>({ json }: { readonly json: string }) => JSON.parse(json) as C,
};

export function isLive(keys: KeySpace, key: Parameters<typeof keys.index.get>[0]): boolean {
  return keys.index.get(key)?.live ?? false;
}
