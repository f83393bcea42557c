import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { Alarms } from '../../../src/replica/monitor/alarms.js';
import { WallClocks } from '../../../src/replica/monitor/wall-clocks.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import { newcomer } from '../transport/fixture.js';

/** Members whose clocks are so many minutes ahead. Returns a round of questions, which says whom each has an alarm about. */
function cluster(minutes: number[], knows = 2) {
  let now = 0;
  const wire: PeerMessage[] = [];
  const transport = { send: (sent: PeerMessage) => void wire.push(sent) };
  const list = minutes.map((_, id) => ({ id: id as MemberId, name: `n${id}` }));
  const members = list.map(({ id }) => {
    const alarms = new Alarms(silentLog, String);
    const scheduler = { now: () => now, wall: () => 1.8e12 + now + 60_000 * (minutes[id] ?? 0) };
    const statusOf = (peer: MemberId) => (peer === id ? undefined : { ...newcomer, knows });
    const around = { transport: { ...transport, statusOf }, scheduler };
    return { alarms, clocks: new WallClocks(id, around, { list }, alarms) };
  });
  return (backMs = 1) => {
    now += limits.clockCheckMs;
    for (const { clocks } of members) clocks.tick(now);
    for (const wayMs of [1, backMs]) {
      now += wayMs;
      for (const message of wire.splice(0))
        if (message.kind === 'clock') members[message.to]?.clocks.onMessage(message);
    }
    return members.map(({ alarms }) => alarms.list.map(({ member }) => member).join());
  };
}

it('all members name the one whose clock is off, until it is set', () => {
  const minutes = [0, 0.5, -60];
  const round = cluster(minutes);
  expect(round()).toEqual(['2', '2', '2']);
  minutes[2] = 0;
  expect(round()).toEqual(['', '', '']);
});

it('names all where no majority agrees', () => {
  expect(cluster([0, 60])()).toEqual(['0,1', '0,1']);
});

it('does not take a late answer for a wrong clock', () => {
  expect(cluster([0, 0, 0])(600_000)).toEqual(['', '', '']);
});

it('does not ask version 0.1.0', () => {
  expect(cluster([0, 60], 1)()).toEqual(['', '']);
});
