/**
 * Proposes scheduled and temporary changes to a layer and its dependents under the production scheduler, while other
 * clients edit, delete and release those documents. One clock is often far ahead. The real merge runs in a worker
 * thread, so concatenation stands in for it.
 */
import { silentLog } from '../../src/base/log.js';
import type { Random } from '../../src/base/random.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import type { StateMachine } from '../../src/core/machine/state-machine.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import { LayerGraph } from '../../src/server/config/layer-graph.js';
import type { mergeAndCheck } from '../../src/server/config/merge-and-check.js';
import { ProposalSchedule } from '../../src/server/config/proposal-schedule.js';
import type { RequestedChange } from '../../src/server/config/publish-request.js';
import { remerge } from '../../src/server/config/remerge.js';
import { begin, move } from '../core/machine/release-builders.js';
import { layerKey, proposedNamespace as namespace, type Proposals, separator } from './checkers/proposals.js';
import type { SimMember } from './members.js';
import type { WorkloadContext } from './traffic.js';

export function drawProposers(random: Random): boolean {
  return random() < 0.25;
}

const dependents = ['a', 'b', 'c'];
const layer = { namespace, key: layerKey };
const hourMs = 3_600_000;

export class Proposers {
  private readonly random: Random;
  private readonly schedules = new WeakMap<MemberReplica, ProposalSchedule>();
  private texts = 0;

  constructor(
    private readonly around: WorkloadContext,
    private readonly checker: Proposals,
  ) {
    this.random = around.world.random('proposals');
    this.later();
  }

  private get isOver(): boolean {
    return this.around.world.now >= this.around.swarm.faultyMs;
  }

  private later(): void {
    const { world, members } = this.around;
    world.after(100, world.always, () => {
      for (const member of members) world.after(0, member.scope, () => this.act(member));
      this.later();
    });
  }

  private act(member: SimMember): void {
    const { replica } = member;
    if (!replica || replica.isBelowMinLevel) return;
    const schedule = this.scheduleOf(member, replica);
    if (schedule.isDue) void schedule.round();
    if (this.random() > 0.3) return;
    this.commandFor(member, replica.machine).then(
      (command) => command && this.around.calls.submit(member, command),
      (error) => member.fail(error),
    );
  }

  /** Builds a command from the member's local state, which may be stale. */
  private async commandFor(member: SimMember, machine: StateMachine): Promise<Command | undefined> {
    const { random } = this;
    const [release] = machine.releases.open(namespace);
    if (release && random() < 0.3) return { ...move(release.id, random() < 0.5 ? 'FINISH' : 'BACK'), namespace };
    if (this.isOver) return undefined;
    const dice = random();
    const proposal = machine.proposals.get(machine.proposals.heads(namespace).find(({ isOpen }) => isOpen)?.id ?? 0);
    if (proposal && dice < 0.07) {
      const how = { move: 'withdraw', author: '', reason: '' } as const;
      const remerged = await remerge(machine, proposal, how, 0, this.mergeAt(member));
      return { kind: 'proposalMove', ...how, id: proposal.id, names: [], remerged };
    }
    const isProposal = dice < 0.4;
    const ofLayer = !machine.config(namespace, layerKey) || random() < (isProposal && !proposal ? 0.8 : 0.05);
    const key = ofLayer ? layerKey : (dependents[Math.floor(random() * dependents.length)] ?? '');
    const comment = `text ${++this.texts}`;
    const own = { value: Buffer.from(comment), contentType: '', sha256: comment };
    const content = ofLayer ? own : dice > 0.9 ? 'delete' : { ...own, part: 'own' as const, layers: [layer] };
    const changes = concatenate(machine, [{ namespace, key, content, ifVersion: undefined }]);
    const label = { author: '', comment, commit: 'c0ffee2', publishedAtMs: member.wallMs };
    const publication = { changes, preconditions: [], preparedAt: machine.revision, ...label };
    if (isProposal && machine.config(namespace, layerKey)) {
      const atMs = random() < 0.5 ? member.wallMs + Math.floor(random() * 1_000) : 0;
      const untilMs = atMs === 0 || random() < 0.5 ? member.wallMs + 1_000 + Math.floor(random() * 1_000) : 0;
      return { kind: 'propose', ...publication, terms: { atMs, untilMs, approvals: 0, override: '' }, replaces: 0 };
    }
    if (!ofLayer && dice < 0.5) return { ...begin({}, { guard: undefined }), ...publication };
    return { kind: 'configPublish', ...publication };
  }

  private scheduleOf(member: SimMember, replica: MemberReplica): ProposalSchedule {
    const schedule =
      this.schedules.get(replica) ??
      new ProposalSchedule({
        replica,
        audit: { note() {} },
        log: silentLog,
        queryClocks: async () => this.readClocks(replica),
        now: () => member.clock.now(),
        merge: this.mergeAt(member),
      });
    this.schedules.set(replica, schedule);
    return schedule;
  }

  /** After the faults, all clocks jump past the time of every proposal. */
  private readClocks(replica: MemberReplica): Map<string, number> {
    const voters = replica.members.filter(({ learner }) => !learner);
    const clocks = new Map<string, number>();
    for (const { id, name } of voters) {
      const voter = this.around.members.find((each) => each.id === id);
      const isAhead = this.isOver || (id === replica.memberId && voters.length > 2 && this.random() < 0.3);
      if (voter?.up) clocks.set(name, voter.wallMs + (isAhead ? hourMs : 0));
    }
    this.checker.onClocks([...clocks.values()], voters.length);
    return clocks;
  }

  /** Returns a slow merge function, so that other commands can overtake the merge. */
  private mergeAt({ scope }: SimMember): typeof mergeAndCheck {
    return async ({ machine }, requested) => {
      const changes = concatenate(machine, requested);
      await this.around.world.sleep(this.random() * 100, scope);
      return { changes, merged: [] };
    };
  }
}

/** Merges a change of the layer or of one dependent. */
function concatenate(machine: StateMachine, requested: readonly RequestedChange[]): RequestedChange[] {
  const ofLayer = requested.find(({ key }) => key === layerKey)?.content;
  const current = machine.config(namespace, layerKey);
  const base = ofLayer && ofLayer !== 'delete' ? ofLayer : current;
  const version = ofLayer ? machine.documents.nextVersion(namespace, layerKey) : (current?.version ?? 0);
  const merged = (own: string) => {
    const text = `${Buffer.from(base?.value ?? [])}${separator}${own}`;
    return {
      value: Buffer.from(text),
      contentType: '',
      sha256: text,
      source: { layers: [{ ...layer, version }], own },
    };
  };
  const named = requested.map(({ content, ...change }) => ({
    ...change,
    content: content === 'delete' || change.key === layerKey ? content : merged(Buffer.from(content.value).toString()),
  }));
  const derived = new LayerGraph(machine.rules, requested).derived().map(({ key }) => {
    const content = merged(machine.config(namespace, key)?.source?.own ?? '');
    return { namespace, key, content, ifVersion: undefined, derived: true as const };
  });
  return [...named, ...derived];
}
