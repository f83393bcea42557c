/** A short, correct history of Consul, Eureka and ZooKeeper, and ways to break it. */
import type { History } from '../history.js';
import type { Protocol, RegisterCall } from '../protocol-history.js';

const protocols: readonly Protocol[] = ['consul', 'eureka', 'zookeeper'];

function call(protocol: Protocol, begin: number, kind: RegisterCall['kind'], value: string): RegisterCall {
  return { protocol, register: 'r', kind, value, begin, end: begin + 5, acknowledged: true };
}

export function protocolSample(): Pick<History, 'registerCalls' | 'lockHolds'> {
  return {
    registerCalls: protocols.flatMap((protocol) => [
      call(protocol, 0, 'write', 'a'),
      { ...call(protocol, 10, 'write', 'late'), acknowledged: false },
      call(protocol, 20, 'write', ''),
      call(protocol, 30, 'read', ''),
      call(protocol, 40, 'read', 'late'),
      { ...call(protocol, 60, 'write', ''), acknowledged: false },
      call(protocol, 70, 'read', 'late'),
      { ...call(protocol, 100, 'read', ''), final: true },
    ]),
    lockHolds: (['consul', 'zookeeper'] as const).flatMap((protocol) => [
      { protocol, holder: 'one', begin: 0, end: 10 },
      { protocol, holder: 'other', begin: 11, end: 20 },
    ]),
  };
}

type Doctored = readonly [promise: string, doctor: (history: History) => void, sentence: RegExp];

export function protocolDoctored(protocol: Protocol): Doctored[] {
  const adding =
    (...given: [begin: number, kind: RegisterCall['kind'], value: string]) =>
    ({ registerCalls }: History) =>
      registerCalls.push(call(protocol, ...given));
  const keeping =
    (isKept: (call: RegisterCall) => boolean) =>
    ({ registerCalls }: History) =>
      registerCalls.push(...registerCalls.splice(0).filter(isKept));
  return [
    ['an acknowledged write is lost', adding(50, 'write', 'b'), /r is not linearizable/],
    ['a read is stale', adding(26, 'read', 'a'), /r is not linearizable/],
    ['a value vanishes', adding(50, 'read', ''), /r is not linearizable/],
    ['a value was never written', adding(50, 'read', 'phantom'), /r is not linearizable/],
    ['the final read is missing', keeping(({ final }) => !final), /could not be read at the end/],
    ['nothing is ever written', keeping(({ kind }) => kind === 'read'), /no write through/],
    [
      'two clients hold a lock',
      ({ lockHolds }) => lockHolds.push(...['x', 'y'].map((holder) => ({ protocol, holder, begin: 30, end: 40 }))),
      /y got the lock at 30 ms while x held it/,
    ],
  ];
}
