/**
 * A write is applied if and only if the rights at its place in the log allow it to who really sent it; a request id or a stream of bulk writes is remembered for one
 * user alone; and nothing of users is in the log before their level.
 */
import { isDenial } from '../../../src/base/errors.js';
import { since } from '../../../src/base/levels.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { NOT_ALLOWED } from '../../../src/core/machine/commands/lease-keep-alive.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Result } from '../../../src/core/machine/types.js';
import { grantText } from '../../../src/core/model/grant-text.js';
import { nobody } from '../users/policy.js';
import { type Demand, needsOf, type Policies, type Visit } from '../users/visit.js';
import type { World } from '../world.js';

interface Write {
  readonly visit: Visit;
  readonly demand: Demand;
}

export class Permissions {
  /** While users were on. */
  allowed = 0;
  refused = 0;
  /** Requests that got an earlier answer. */
  repeats = 0;
  /** By label: see labelsOf. */
  private readonly writes = new Map<string, Write>();
  /** By user and id. False: it is not sure whom the caller was taken for. */
  private readonly remembered = new Map<string, boolean>();
  /** What the newest entry has added to those. */
  private rememberedLast: string[] = [];
  /** What is being applied for the first time; that all others make the same of it is for committed.ts. */
  private batch: Batch | undefined;
  private lastIndex = 0;
  private requestId = '';
  private runs = 0;

  constructor(
    private readonly world: World,
    private readonly policies: Policies,
  ) {}

  onSent(label: string, visit: Visit, demand: Demand): void {
    this.writes.set(label, { visit, demand });
  }

  /** Looks on at each command, since rights and leases change within an entry. */
  observe(machine: StateMachine): void {
    const apply = machine.apply.bind(machine);
    const applyOnce = machine['applyOnce'].bind(machine);
    const run = machine['run'].bind(machine);
    machine.apply = (batch, own) => {
      this.batch = batch.index > this.lastIndex ? batch : undefined;
      if (machine.level < since.users) this.beforeTheLevel(batch);
      this.rememberedLast = [];
      try {
        const applied = apply(batch, own);
        this.lastIndex = Math.max(this.lastIndex, batch.index);
        return applied;
      } catch (error) {
        // Its member stops half way, as at a damaged record; the next one begins the entry anew.
        for (const name of this.rememberedLast) this.remembered.delete(name);
        this.policies.forgetAfter(this.lastIndex);
        throw error;
      }
    };
    machine['applyOnce'] = (request) => {
      this.requestId = request.requestId;
      const outcome = this.once(request.command, request.requestId, () => applyOnce(request));
      this.requestId = '';
      return outcome;
    };
    machine['run'] = (command, detail) => {
      this.runs++;
      const { batch } = this;
      if (!batch) return run(command, detail);
      const step = () => ({ result: this.judge(machine, batch, command, () => run(command, detail)) });
      return (command.kind === 'bulk' ? this.once(command, command.stream, step) : step()).result;
    };
  }

  private beforeTheLevel({ index, runs }: Batch): void {
    for (const { command, principal } of runs.flatMap(({ requests }) => requests))
      if (principal || command.kind === 'changeAuth' || (command.kind === 'leaseKeepAlive' && command.principals))
        this.world.violated('levels', `entry ${index} speaks of users before their level`);
  }

  private judge(machine: StateMachine, { index, wallMs }: Batch, command: Command, run: () => Result): Result {
    const policy = this.policies.newest;
    const { revision } = machine;
    const writes = this.writesOf(command).map((write) => write && { ...write, needs: needsOf(write.demand, machine) });
    const result = run();
    for (const [i, write] of writes.entries()) {
      if (!write) continue;
      const { visit, needs } = write;
      const refused = result.kind === 'leaseKeepAlive' ? result.ttlsMs[i] === NOT_ALLOWED : isRefusal(result);
      const may = visit.identities.map((who) => policy.allows(who, needs, wallMs) && !this.exceedsItsUser(command));
      const wrong = (what: string): void =>
        this.world.violated('permissions', `entry ${index} ${what} ${visit.words}, which needs ${needs.join(', ')}`);
      if (!may.includes(!refused)) wrong(refused ? 'refuses' : 'applies');
      if (refused && machine.revision !== revision) wrong('refuses and yet applies');
      visit.refusedInLog ||= refused;
      if (policy.enabled) this[refused ? 'refused' : 'allowed']++;
    }
    if (command.kind === 'changeAuth' && result.kind !== 'error') {
      this.world.trace.note('changes rights', `e${index}`, JSON.stringify(command.change));
      this.policies.add(index, policy.with(command.change, wallMs));
    }
    return result;
  }

  /** Nobody may make such a token. */
  private exceedsItsUser(command: Command): boolean {
    if (command.kind !== 'changeAuth' || command.change.action !== 'addToken') return false;
    const policy = this.policies.newest;
    const user = policy.users.get(command.change.user);
    return user !== undefined && command.change.grants.some((grant) => !policy.has(user.life, grantText(grant)));
  }

  /** @param apply runs the command, or the operations of a packet, unless it takes them for a repeat */
  private once<T extends { readonly result: Result }>(command: Command, id: string, apply: () => T): T {
    const visit = this.batch && this.writesOf(command)[0]?.visit;
    if (!visit) return apply();
    const { runs, remembered, policies, world } = this;
    const names = visit.identities.map((who) => `${policies.newest.userOf(who)?.life ?? nobody} ${id}`);
    const outcome = apply();
    if (this.runs === runs && !(command.kind === 'bulk' && isRefusal(outcome.result))) {
      this.repeats++;
      if (!names.some((name) => remembered.has(name)))
        world.violated('deduplication', `${visit.words} gets an answer to ${id}, and nothing was done for its user`);
    } else if (!isRefusal(outcome.result)) {
      if (names.every((name) => remembered.get(name)))
        world.violated('deduplication', `${visit.words} is applied, and its user has had ${id} applied before`);
      this.rememberedLast.push(...names.filter((name) => !remembered.has(name)));
      for (const name of names) remembered.set(name, names.length === 1);
    }
    return outcome;
  }

  /** Undefined: it is not of a user. */
  private writesOf(command: Command): (Write | undefined)[] {
    return labelsOf(command, this.requestId).map((label) => this.writes.get(label));
  }
}

function isRefusal(result: Result): boolean {
  return result.kind === 'error' && isDenial(result.reason);
}

/** Something in a command that only one call has sent. The log says who has, too, but that is what is to be checked. */
function labelsOf(command: Command, requestId: string): readonly string[] {
  switch (command.kind) {
    case 'put':
      return [Buffer.from(command.value).toString()];
    case 'deleteRange':
      return [command.end ?? ''];
    case 'txn':
      return command.success.flatMap((each) => (each.kind === 'put' ? labelsOf(each, '') : []));
    case 'bulk':
      return command.operations.flatMap((each) => (each.kind === 'put' ? [`packet ${labelsOf(each, '')}`] : []));
    case 'configPublish':
      return [command.comment];
    case 'leaseGrant':
    case 'leaseRevoke':
      return [`${command.kind} ${command.id}`];
    case 'leaseKeepAlive':
      return command.ids.map((id) => `${command.kind} ${id}`);
    default:
      return [requestId];
  }
}
