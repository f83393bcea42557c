/** Finds the reasons why a namespace cannot be removed. */
import { QuorateError } from '../../base/errors.js';
import { wallNow } from '../../base/wall-clock.js';
import { asError } from '../../core/machine/failure.js';
import { freezeError } from '../../core/machine/gate.js';
import { fullName } from '../../core/model/config-keys.js';
import type { Replica } from '../../replica/types.js';
import type { Call } from '../call/call.js';
import { someOf } from '../changes/some-of.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import { mayHaveClients } from '../peer-query/unresponsive-members.js';
import { SASL_NAMESPACE } from '../secrets/sasl-passwords.js';
import type { Survey } from './survey.js';

/** @throws QuorateError NAMESPACE_FROZEN, or NAMESPACE_IN_USE with every reason */
export async function checkRemovable<Res>(call: Call<Res>, namespace: string, { documents }: Survey): Promise<void> {
  const frozen = freezeError({ rules: call.machine.rules, wallMs: wallNow() }, [{ namespace }]);
  if (frozen) throw asError(frozen);
  const consumers = await consumerObstacles(call.replica, namespace);
  const { usage, releases, rules, auth } = call.machine;
  const instances = usage.namespaces.get(namespace)?.instances ?? 0;
  const dependents = documents
    .flatMap((key) => rules.dependentsOf({ namespace, key }))
    .filter((each) => each.namespace !== namespace);
  const hasSaslKeys = namespace === SASL_NAMESPACE && auth.users.all().some(({ sasl }) => sasl);
  const obstacles = [
    instances > 0 && `it has instances (see "quorate service list ${namespace}")`,
    ...consumers,
    dependents.length > 0 && `its documents are layers of ${someOf([...new Set(dependents.map(fullName))])}`,
    ...releases.open(namespace).map(({ id }) => `release ${id} is open (end it with "quorate config abort")`),
    hasSaslKeys && 'its data keys encrypt the SASL passwords of users',
  ].filter((each) => each !== false);
  if (obstacles.length > 0)
    throw new QuorateError('NAMESPACE_IN_USE', `cannot remove ${namespace}: ${obstacles.join('; ')}`, { namespace });
}

async function consumerObstacles(replica: Pick<Replica, 'members' | 'peerQueries'>, namespace: string) {
  const { responses, unreachable } = await new PeerQuerier(replica, 'namespaceConsumers').queryAll(namespace);
  const names = [...new Set([...responses.values()].flat())].sort();
  const silent = mayHaveClients(replica, unreachable);
  return [
    names.length > 0 && `its documents or services are followed by ${someOf(names)}`,
    silent.length > 0 && `the consumers of ${silent.join(', ')} are unknown (try again in a minute)`,
  ];
}
