import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { Alarms } from '../../../src/replica/monitor/alarms.js';
import { WallClocks } from '../../../src/replica/monitor/wall-clocks.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';

/**
 * Creates members with the given clock offsets in minutes. The returned function runs one clock check and returns the
 * members that each one has an alarm about.
 */
function cluster(minutes: number[]) {
  let now = 0;
  const wire: PeerMessage[] = [];
  const transport = { send: (sent: PeerMessage) => void wire.push(sent) };
  const list = minutes.map((_, id) => ({ id: id as MemberId, name: `n${id}`, learner: false }));
  const members = list.map(({ id }) => {
    const alarms = new Alarms(silentLog, String);
    const scheduler = { now: () => now, wall: () => 1.8e12 + now + 60_000 * (minutes[id] ?? 0) };
    const around = { transport, scheduler };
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

it('all members report the member with a skewed clock until it is corrected', () => {
  const minutes = [0, 0.5, -60];
  const round = cluster(minutes);
  expect(round()).toEqual(['2', '2', '2']);
  minutes[2] = 0;
  expect(round()).toEqual(['', '', '']);
});

it('reports all members if no majority agrees', () => {
  expect(cluster([0, 60])()).toEqual(['0,1', '0,1']);
});

it('does not mistake a slow response for clock skew', () => {
  expect(cluster([0, 0, 0])(600_000)).toEqual(['', '', '']);
});
