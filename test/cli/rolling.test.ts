/** Order and safety checks of a rolling restart, with simulated members. `npm run bench -- rolling` uses real ones. */
import { describe, expect, it } from 'vitest';
import { present } from '../../src/base/assert.js';
import { QuorateError } from '../../src/base/errors.js';
import { MIN_LEVEL } from '../../src/base/levels.js';
import { Observer } from '../../src/cli/rolling/observer.js';
import { inRestartOrder, RollingRestart } from '../../src/cli/rolling/restart.js';
import { checkLines, lineFor, runLine } from '../../src/cli/rolling/restart-program.js';
import type { ClusterMember, MemberStatus } from '../../src/client/index.js';
import { StatusResponse } from '../../src/wire/proto/gen/quorate.js';

const memberOf = (id: number) => ({ id, name: `n${id}`, clientAddress: `h${id}:1`, peerAddress: '', learner: id > 3 });
const members = [1, 2, 3, 4].map(memberOf);
const blank = { ...StatusResponse.decode(Buffer.alloc(0)), clusterId: 1, term: 1, revision: 1, startedAtMs: 1 };

/** A member's responses to successive status polls. The last one repeats. */
type StatusResponses = (Partial<MemberStatus> | 'away')[];

class SimulatedCluster {
  readonly steps: string[] = [];
  readonly responses = new Map<string, StatusResponses>();
  private leaderId = 1;

  async status({ endpoint }: { readonly endpoint?: string } = {}): Promise<MemberStatus> {
    const { id: memberId, name } = memberOf(Number(endpoint?.[1]));
    const responses = this.responses.get(name) ?? [];
    const response = responses.length > 1 ? responses.shift() : responses[0];
    if (response === 'away') throw new QuorateError('UNREACHABLE', 'away');
    const { leaderId } = this;
    const role = memberId === leaderId ? 'LEADER' : 'FOLLOWER';
    return { ...blank, memberId, name, role, leaderId, level: MIN_LEVEL, commitIndex: 9, appliedIndex: 9, ...response };
  }

  async transferLeadership(leaderName = '') {
    this.steps.push(`${leaderName} leads`);
    this.leaderId = present(
      members.find(({ name }) => name === leaderName),
      'it is a member',
    ).id;
    return { leaderId: this.leaderId, leaderName };
  }

  roll(after: StatusResponses | Error, waitMs = 0, chosen = members) {
    const restart = async ({ name }: ClusterMember) => {
      if (after instanceof Error) throw after;
      expect([...this.responses.values()].filter((left) => left.length > 1)).toEqual([]);
      this.steps.push(name);
      this.responses.set(name, [...after]);
    };
    const rolling = new RollingRestart(new Observer(this, members), { waitMs, settleMs: 0, restart, report() {} });
    return rolling.run(inRestartOrder(chosen, this.leaderId));
  }
}

describe('a rolling restart', () => {
  const restarted = { startedAtMs: 2 };

  it('restarts learners first, and the leader last after transferring leadership to a restarted member', async () => {
    const cluster = new SimulatedCluster();
    await cluster.roll([restarted]);
    expect(cluster.steps).toEqual(['n4', 'n2', 'n3', 'n2 leads', 'n1']);
  });

  it('waits for a member that stops only after the restart command has exited', async () => {
    const cluster = new SimulatedCluster();
    await cluster.roll([{}, 'away', restarted], 60_000, members.slice(1, 3));
    expect(cluster.steps).toEqual(['n2', 'n3']);
  });

  it.each<[string, StatusResponses | Error]>([
    ['the member is still the same process', [{}]],
    ['the member did not come back', ['away']],
    ['n4 does not respond', [restarted, 'away']],
    ['n4 is catching up', [{ ...restarted, appliedIndex: 8 }]],
    ['n4 is recovering', [{ ...restarted, recovering: true }]],
    ['n4 does not follow n1', [{ ...restarted, leaderId: 0 }]],
    [
      'n4 cannot connect',
      [{ ...restarted, alarms: [{ kind: 'link', member: 'n4', memberId: 4, sinceMs: 0, message: '' }] }],
    ],
    ['ssh exited with 255', new Error('ssh exited with 255')],
  ])('stops and explains how to resume: %s', async (reason, after) => {
    const cluster = new SimulatedCluster();
    await expect(cluster.roll(after)).rejects.toThrow(new RegExp(`^stopped at n4: .*${reason}.* --only n4,n2,n3,n1$`));
    expect(cluster.steps).not.toContain('n2');
  });

  it('restarts no member below the minimum feature level, at which an upgraded one would serve nothing', async () => {
    const cluster = new SimulatedCluster();
    cluster.responses.set('n1', [{ level: MIN_LEVEL - 1 }]);
    await expect(cluster.roll([restarted])).rejects.toThrow('run "quorate cluster upgrade"');
    expect(cluster.steps).toEqual([]);
  });

  it('restarts no member while another one is down', async () => {
    const cluster = new SimulatedCluster();
    cluster.responses.set('n3', ['away']);
    await expect(cluster.roll([restarted])).rejects.toMatchObject({ exitCode: 5 });
    expect(cluster.steps).toEqual([]);
  });
});

describe('a member with a stalled disk', () => {
  const stall = (name: string) => ({ kind: 'diskstall', member: name, memberId: 0, sinceMs: 0, message: '' });
  const only = (...names: string[]) => members.filter(({ name }) => names.includes(name));
  const fresh = { startedAtMs: 9e9, wallClockMs: 9e9 };

  it.each<[string, Record<string, StatusResponses>]>([
    ['itself', { n3: [{ alarms: [stall('n3')] }] }],
    ['another member', { n2: [{ alarms: [stall('n3')] }], n3: ['away'] }],
  ])('blocks the restart of others if %s reports it', async (_reporter, responses) => {
    const cluster = new SimulatedCluster();
    for (const [name, each] of Object.entries(responses)) cluster.responses.set(name, each);
    await expect(cluster.roll([fresh], 0, only('n2'))).rejects.toThrow('n3 has a stalled disk');
    expect(cluster.steps).toEqual([]);
  });

  it('is restarted even if it leads and another disk is stalled too', async () => {
    const cluster = new SimulatedCluster();
    for (const name of ['n1', 'n3']) cluster.responses.set(name, [{ alarms: [stall(name)] }]);
    await cluster.roll([fresh], 0, only('n1'));
    expect(cluster.steps).toEqual(['n1']);
  });

  it('is not taken for restarted if its old process returns to service', async () => {
    const cluster = new SimulatedCluster();
    cluster.responses.set('n2', [{ alarms: [stall('n3')] }]).set('n3', ['away']);
    await expect(cluster.roll([{ ...fresh, startedAtMs: 1 }], 0, only('n3'))).rejects.toThrow('still the same process');
  });

  it('goes first', () => {
    expect(inRestartOrder(members, 1, ['n1']).map(({ name }) => name)).toEqual(['n1', 'n4', 'n2', 'n3']);
  });
});

describe('the restart command', () => {
  it("gets the member's name and host", () => {
    const member = { ...memberOf(1), clientAddress: '[::1]:7101' };
    expect(lineFor(['ssh', '{host}', 'restart q@{name}'], member)).toEqual(['ssh', '::1', 'restart q@n1']);
    expect(() => checkLines(['systemctl', 'restart', 'quorate'], members)).toThrow('include {name} or {host}');
  });

  it.each(['-v', 'a b', 'a;b'])('is not given the name %s', (name) => {
    expect(() => lineFor(['{name}'], { ...memberOf(1), name })).toThrow('is not safe');
  });

  it('fails on a nonzero exit code or a missing program', async () => {
    await expect(runLine(['sh', '-c', 'exit 3'])).rejects.toThrow('sh exited with 3');
    await expect(runLine(['./none'])).rejects.toThrow('program not found: ./none');
  });
});
