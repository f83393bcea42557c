/** Holds the faults of one case, and judges the cluster from the outside while they last. */
import { present } from '../../../src/base/assert.js';
import { type TestMember, tickMs } from '../harness.js';
import { leaveMs } from './busy-watch.js';
import type { Case, Delay, Fault } from './cases.js';
import { diagnose } from './operator.js';
import { Scene } from './scene.js';

/** A short log, so that a member that is cut off for some seconds needs a Raft snapshot. */
const shortLog = { keepLogBytes: 2_000, bounds: { trimEntries: 8, trimPoints: 1, untruncatedLogBytes: 0 } };
/** The end of the fault, in which the cluster must have settled. */
const judgedMs = 5_000;
/** How long a starved member waits for its timers, or does not run at all. */
const starvedMs = 1_500;
/** The faults with which a member need not count toward a majority. */
const disabling: readonly Fault[] = ['hung disk', 'wrong clock', 'full disk', 'crash', 'lost directory'];

/** Returns the rules that were broken. */
export async function play(plan: Case): Promise<string[]> {
  // A Raft snapshot would bypass a slow link.
  const scene = await Scene.start(plan.electionMs, plan.ttlMs, { size: plan.voters, ...(!plan.delay && shortLog) });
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
  const delayed = plan.delay && memberAt(plan.delay.victim);
  scene.observe = () => {
    for (const member of cluster.running) for (const problem of ageProblems(scene, member, cuts)) broken.add(problem);
    if (!delayed || plan.delay?.kind !== 'pauses') return;
    if (cluster.now % starvedMs === 0) delayed.resume();
    else delayed.isPaused = true;
  };
  const endConnections = cluster.cut(cuts);
  if (delayed && plan.delay) delay(scene, plan.delay.kind, delayed);
  if (victim && kind) await inflict(kind, victim, newcomer);
  await scene.run(plan.keepaliveMs);
  endConnections();
  if (delayed) {
    // A delay can leave every member slow without making any faulty, so only the ages are judged.
    await scene.run(15_000);
    for (const { name, fatal } of cluster.members) if (fatal) broken.add(`${name} failed: ${fatal}`);
    return [...broken];
  }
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

function delay(scene: Scene, kind: Delay, victim: TestMember): void {
  const { leader, cluster } = scene;
  if (kind.startsWith('late timers')) victim.timerMs = starvedMs;
  if (!kind.endsWith('link')) return;
  // Three members write this twice per second each.
  scene.value = Buffer.alloc(2_000);
  for (const to of victim === leader ? cluster.followers : [victim]) {
    scene.slowDown(leader, to, kind === 'long link' ? { latencyMs: 12_000 } : { bytesPerSecond: 4_000 });
    scene.watchOf(to);
  }
}

/** Checks that a member that serves reads has recent data, or reports at least its true age. */
function ageProblems(scene: Scene, member: TestMember, cuts: readonly (readonly TestMember[])[]): string[] {
  if (member.running.isBehind || member.isPaused) return [];
  const { staleMs } = scene.freshnessOf(member);
  const ageMs = scene.trueAgeMs(member);
  const slowLinks = scene.slowLinks.filter(({ to }) => to === member);
  if (slowLinks.length > 0 && scene.watchOf(member).uninformedMs > 2_500) return [`${member.name} keeps a busy watch`];
  if (staleMs > 0) return staleMs < ageMs ? [`${member.name} understates its age`] : [];
  const limitMs = Math.max(5_000, 2 * scene.electionMs) + (member.isStuck ? 10 * scene.electionMs : 0);
  // A member that applies nothing learns within 2 s that it lacks something. One that makes progress gets twice the time.
  if (ageMs <= (slowLinks.length > 0 ? 2 * limitMs + tickMs : limitMs + 2_000) + member.timerMs) return [];
  // If all news arrives late, only the leader's late replies show it, which takes longer.
  const informs = (peer: TestMember) =>
    scene.trueAgeMs(peer) < 1_000 &&
    !slowLinks.some(({ from }) => from === peer) &&
    !cuts.some(([from, to]) => from === peer && to === member);
  const canKnow = slowLinks.length === 0 || scene.cluster.running.some(informs);
  return canKnow || ageMs > 4 * limitMs ? [`${member.name} claims to be fresh`] : [];
}

function hasClique<T>(candidates: readonly T[], size: number, areConnected: (a: T, b: T) => boolean): boolean {
  const others = (first: T, at: number) => candidates.slice(at + 1).filter((each) => areConnected(first, each));
  return size === 0 || candidates.some((first, at) => hasClique(others(first, at), size - 1, areConnected));
}
