/** Reads and watches, each with the permission that the manual says it needs. */
import { kvService, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { Consistency } from '../../../src/wire/proto/gen/quorate/v1/Consistency.js';
import { configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import type { Caller } from './caller.js';
import type { Dice } from './dice.js';
import { needOfKey } from './policy.js';

export function read(caller: Caller, dice: Dice): void {
  const { namespace, name, path } = dice.place();
  const serializable = dice.chance(0.3);
  const read = { consistency: serializable ? Consistency.SERIALIZABLE : Consistency.LINEARIZABLE };
  const { need, ...keys } = rawKeys(dice);
  const range = { ...keys, serializable };
  dice.pick([
    () => caller.read(configService.get, { namespace, key: name, read }, `config read ${path}`),
    () => caller.read(configService.list, { namespace, read }, `config read ${namespace}/*`),
    () => caller.read(registryService.listInstances, { namespace, service: name, read }, `service read ${path}`),
    () => caller.read(kvService.range, range, need, ({ kvs }) => kvs.map(needToRead)),
    () =>
      caller.read(kvService.txn, { success: [{ request_range: range }] }, need, ({ responses }) =>
        responses.flatMap(({ response_range }) => response_range?.kvs.map(needToRead) ?? []),
      ),
  ])();
}

export function watch(caller: Caller, dice: Dice): void {
  const { namespace, name, path } = dice.place();
  const forMs = dice.between(1_000, 8_000);
  const past = Math.max(1, caller.port.replica.machine.revision - Math.floor(dice.between(1, 50)));
  const resumes = dice.chance(0.4);
  const from = { namespace, ...(resumes && { afterRevision: past }) };
  const { need, ...keys } = rawKeys(dice);
  const ofEtcd = (): void =>
    caller
      .stream(watchService.watch, need, forMs, ({ canceled, cancel_reason, events }) => {
        if (canceled) return cancel_reason === '' ? 'end' : 'refusal';
        return events.flatMap(({ kv }) => (kv ? [needToRead(kv)] : []));
      })
      .send({ create_request: { ...keys, start_revision: resumes ? past : 0 } });
  dice.pick([
    () => caller.stream(configService.watch, `config read ${path}`, forMs).send({ ...from, key: name }),
    () => caller.stream(configService.watch, `config read ${namespace}/*`, forMs).send({ ...from, prefix: '' }),
    () => caller.stream(registryService.watch, `service read ${path}`, forMs).send({ ...from, services: [name] }),
    () => caller.stream(registryService.watch, `service read ${namespace}/*`, forMs).send(from),
    ofEtcd,
    ofEtcd,
  ])();
}

/** Picks one key, a prefix, a document's raw key, or all keys, which include documents and instances. */
function rawKeys(dice: Dice): { key: Buffer; range_end: Buffer; need: string } {
  const { namespace, path } = dice.place();
  const [key, end, need] = dice.pick([
    [path, '', `key read ${path}`],
    [`${namespace}/`, `${namespace}0`, `key read ${namespace}/*`],
    [`/quorate/config/${path}`, '', `config read ${path}`],
    ['\0', '\0', 'key read *'],
  ] as const);
  return { key: Buffer.from(key), range_end: Buffer.from(end), need };
}

function needToRead({ key }: { readonly key: Uint8Array }): string {
  return needOfKey('read', Buffer.from(key).toString());
}
