/** When a member that is cut off asks its clients to reconnect, in virtual time. */
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import type { RetirableConnection } from '../../../src/net/connections/retirable.js';
import type { Alarm } from '../../../src/replica/monitor/alarms.js';
import { Retirement } from '../../../src/server/call/retirement.js';

const overloadOf = (member: number): Alarm => ({ kind: 'overload', member: member as MemberId, since: 0, message: '' });

function start() {
  const freshness = { isCutOff: false, isQuorumLost: false };
  const replica = { memberId: 1 as MemberId, alarms: [] as Alarm[] };
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_fields: object, message: string) => void warnings.push(message) };
  const retirement = new Retirement({ freshness, replica, open: { all: () => [] }, log });
  const connections: RetirableConnection[] = [];
  retirement.servers.add({ retirableConnections: () => connections });
  let now = 0;
  return {
    freshness,
    replica,
    warnings,
    connect() {
      const connection = {
        socket: new Socket(),
        acceptedAt: now,
        retiredAt: undefined as number | undefined,
        retire() {
          this.retiredAt ??= now;
        },
      };
      connections.push(connection);
      return connection;
    },
    pass(ms: number, stepMs = 500) {
      for (const end = now + ms; now < end; now += stepMs) retirement.check(now);
    },
  };
}

it('retires connections after 5 s of being cut off, each once it is 5 s old, and logs that once', () => {
  const { freshness, connect, pass, warnings } = start();
  const old = connect();
  pass(60_000);
  freshness.isCutOff = true;
  pass(3_000);
  const young = connect();
  pass(10_000);
  const late = connect();
  pass(10_000);
  freshness.isCutOff = false;
  const afterward = connect();
  pass(60_000);
  expect([old, young, late, afterward].map(({ retiredAt }) => retiredAt)).toEqual([65_000, 68_000, 78_000, undefined]);
  expect(warnings).toEqual([expect.stringContaining('asking clients to reconnect')]);
});

it('retires nothing during repeated slow elections', () => {
  const { freshness, connect, pass } = start();
  const connection = connect();
  for (let election = 0; election < 10; election++) {
    freshness.isCutOff = true;
    pass(4_500);
    freshness.isCutOff = false;
    pass(500);
  }
  expect(connection.retiredAt).toBeUndefined();
});

it('retires nothing while the quorum is known to be lost, nor while the other members come back', () => {
  const { freshness, connect, pass } = start();
  const connection = connect();
  Object.assign(freshness, { isCutOff: true, isQuorumLost: true });
  pass(60_000);
  freshness.isQuorumLost = false;
  pass(4_500);
  expect(connection.retiredAt).toBeUndefined();
});

it('retires nothing while this member is starved or overloaded, but does once that is over', () => {
  const { freshness, replica, connect, pass } = start();
  const connection = connect();
  freshness.isCutOff = true;
  pass(60_000, 3_000);
  replica.alarms = [overloadOf(1)];
  pass(60_000);
  replica.alarms = [overloadOf(2)];
  pass(10_000);
  expect(connection.retiredAt).toBe(125_000);
});
