/** Holds the faults of one case, and judges the cluster from the outside while they last. */
import { present } from '../../../src/base/assert.js';
import { type TestMember, tickMs } from '../harness.js';
import type { Case, Fault } from './cases.js';
import { diagnose } from './operator.js';
import { Scene } from './scene.js';

/** A short log, so that a member that is cut off for some seconds needs a Raft snapshot. */
const shortLog = { keepLogBytes: 2_000, bounds: { trimEntries: 8, trimPoints: 1, untruncatedLogBytes: 0 } };
/** The end of the fault, in which the cluster must have settled. */
const judgedMs = 5_000;
/** The age at which our clients leave a member. */
const leaveMs = 5_000;
/** The faults with which a member need not count toward a majority. */
const disabling: readonly Fault[] = ['hung disk', 'wrong clock', 'full disk', 'crash', 'lost directory'];

/** Returns the rules that were broken. */
export async function play(plan: Case): Promise<string[]> {
  const scene = await Scene.start(plan.electionMs, plan.ttlMs, { size: plan.voters, ...shortLog });
  const { cluster } = scene;
  const members = [scene.leader, ...cluster.followers];
  for (let n = 0; n < plan.readReplicas; n++) {
    const replica = await cluster.addLearner();
    members.push(replica);
    await cluster.during(
      scene.leader.running.changeMembership({ kind: 'setReadReplica', id: replica.id, enabled: true }, Infinity),
    );
  }
  const memberAt = (at: number) => present(members[at], 'the case has this member');
  const cuts = plan.cuts.map(([from, to]) => [memberAt(from), memberAt(to)] as const);
  const victim = plan.fault && memberAt(plan.fault.victim);
  const kind = plan.fault?.kind;
  const newcomer = kind === 'membership change' ? await cluster.addLearner() : undefined;
  await scene.run(2_000);
  if (victim && kind === 'far behind') {
    await victim.crash();
    await scene.run(8_000 + 2 * plan.electionMs);
  }

  const broken = new Set<string>();
  scene.observe = () => {
    for (const member of cluster.running) for (const problem of ageProblems(scene, member)) broken.add(problem);
  };
  const endConnections = cluster.cut(cuts);
  if (victim && kind) await inflict(kind, victim, newcomer);
  await scene.run(plan.keepaliveMs);
  endConnections();
  // A disk counts as stalled after ten election timeouts, and its peers get 7 s to report the same.
  await scene.run(Math.max(10_000, 10 * plan.electionMs) + 12_000 + 4 * plan.electionMs);
  const from = cluster.now;
  await scene.run(judgedMs + 1_000);

  const attempts = scene.attempts.filter(({ at }) => at >= from && at < from + judgedMs);
  const served = attempts.filter(({ write }) => write.status === 'OK');
  const areConnected = (a: TestMember, b: TestMember) => !cuts.some((cut) => cut.includes(a) && cut.includes(b));
  const voters = members
    .slice(0, plan.voters)
    .filter((member) => member !== victim || !disabling.some((each) => each === kind));
  if (hasClique(voters, Math.floor(plan.voters / 2) + 1, areConnected)) {
    if (!attempts.every(({ at }) => served.some((each) => each.at === at)))
      broken.add('the healthy majority does not commit');
    for (const member of cluster.running) {
      const works = served.some((each) => each.member === member);
      const sendsAway = scene.freshnessOf(member).staleMs > leaveMs || member.running.isBehind;
      // A full disk rejects writes at once, which is an answer.
      const answers = works || attempts.some((each) => each.member === member && each.write.status === 'NO_SPACE');
      if (!answers && !sendsAway) broken.add(`${member.name} keeps clients that it cannot serve`);
      if (works && sendsAway) broken.add(`${member.name} sends its clients away for no reason`);
    }
  }
  if (scene.hasLostLease) broken.add('a renewed lease expired');

  const findings = diagnose(cluster);
  const isNamed = ({ name }: TestMember) => findings.some((finding) => finding.includes(name));
  const neededLinks = cuts.filter((cut) => cut.some((member) => members.indexOf(member) < plan.voters));
  for (const [a, b] of neededLinks)
    if (!isNamed(a) && !isNamed(b)) broken.add(`doctor names neither ${a.name} nor ${b.name}`);
  const lasts = kind === 'lost directory' ? victim?.running.isBehind : disabling.some((each) => each === kind);
  if (victim && lasts && !isNamed(victim)) broken.add(`doctor does not name ${victim.name}`);
  if (cuts.length === 0 && !lasts) for (const finding of findings) broken.add(`doctor reports ${finding}`);
  for (const { name, fatal } of cluster.members) if (fatal) broken.add(`${name} failed: ${fatal}`);
  return [...broken];
}

async function inflict(kind: Fault, victim: TestMember, newcomer: TestMember | undefined): Promise<void> {
  if (kind === 'hung disk') victim.stuckAt = () => true;
  else if (kind === 'wrong clock') victim.clockAheadMs = 300_000;
  else if (kind === 'full disk') victim.disk.freeBytes = 2 ** 20;
  else if (kind === 'far behind') await victim.start();
  else if (newcomer) victim.running.changeMembership({ kind: 'promote', id: newcomer.id }, Infinity).catch(() => {});
  else await victim.crash();
  if (kind !== 'lost directory') return;
  victim.loseData();
  await victim.start();
}

/** Checks that a member that serves reads has recent data, or reports at least its true age. */
function ageProblems(scene: Scene, member: TestMember): string[] {
  if (member.running.isBehind) return [];
  const { staleMs } = scene.freshnessOf(member);
  const ageMs = scene.trueAgeMs(member);
  const recentMs = 2_000 + Math.max(5_000, 2 * scene.electionMs) + (member.isStuck ? 10 * scene.electionMs : 0);
  // A leader that is cut off is still followed for an election timeout.
  const toleratedMs = staleMs === 0 ? recentMs : staleMs + scene.electionMs + 5 * tickMs;
  return ageMs > toleratedMs ? [`${member.name} ${staleMs === 0 ? 'claims to be fresh' : 'understates its age'}`] : [];
}

function hasClique<T>(candidates: readonly T[], size: number, areConnected: (a: T, b: T) => boolean): boolean {
  const others = (first: T, at: number) => candidates.slice(at + 1).filter((each) => areConnected(first, each));
  return size === 0 || candidates.some((first, at) => hasClique(others(first, at), size - 1, areConnected));
}
