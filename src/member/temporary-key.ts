import { temporaryKeyVariable } from '../base/system/parent-channel.js';
import type { Replica } from '../replica/types.js';
import { submitAsMember } from '../replica/writes/submit.js';
import type { TemporaryKey } from '../server/secrets/keyring.js';

/** Returns undefined unless `quorate/testing` has started this member. */
export function temporaryKeyOf(replica: Pick<Replica, 'submit'>): TemporaryKey | undefined {
  const name = process.env[temporaryKeyVariable];
  if (!name) return undefined;
  return {
    name,
    async use(master) {
      const { error } = await submitAsMember(replica, { kind: 'secretKeys', action: 'use', master });
      if (error) throw error;
    },
  };
}
