/**
 * Checks that a write is applied if and only if the permissions at its log position allow it for its real sender, that
 * request IDs and bulk streams are deduplicated per user, and that the log has no user data below the required feature
 * level.
 */
import { isDenial } from '../../../src/base/errors.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { NOT_ALLOWED } from '../../../src/core/machine/commands/lease-keep-alive.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Result } from '../../../src/core/machine/types.js';
import { grantText } from '../../../src/core/model/grant-text.js';
import { nobody } from '../users/policy.js';
import { needsOf, type Policies, type Requirement, type TrackedCall } from '../users/tracked-call.js';
import type { World } from '../world.js';

interface Write {
  readonly visit: TrackedCall;
  readonly demand: Requirement;
}

export class Permissions {
  /** Counts of writes while authentication was enabled. */
  allowed = 0;
  refused = 0;
  /** Requests that were deduplicated. */
  repeats = 0;
  /** Keyed by label; see labelsOf. */
  private readonly writes = new Map<string, Write>();
  /** Keyed by user and request ID. The value is false if the caller's identity was ambiguous. */
  private readonly remembered = new Map<string, boolean>();
  /** The keys that the newest entry added to `remembered`. */
  private rememberedLast: string[] = [];
  /** The batch being applied for the first time. committed.ts checks that other members apply it identically. */
  private batch: Batch | undefined;
  private lastIndex = 0;
  private requestId = '';
  private runs = 0;

  constructor(
    private readonly world: World,
    private readonly policies: Policies,
  ) {}

  onSent(label: string, visit: TrackedCall, demand: Requirement): void {
    this.writes.set(label, { visit, demand });
  }

  /** Hooks into each command, because permissions and leases can change within an entry. */
  observe(machine: StateMachine): void {
    const apply = machine.apply.bind(machine);
    const applyOnce = machine['applyOnce'].bind(machine);
    const run = machine['run'].bind(machine);
    machine.apply = (batch, own) => {
      this.batch = batch.index > this.lastIndex ? batch : undefined;
      this.rememberedLast = [];
      try {
        const applied = apply(batch, own);
        this.lastIndex = Math.max(this.lastIndex, batch.index);
        return applied;
      } catch (error) {
        // The member stopped midway, for example at a corrupt record. The next member applies the entry from the start.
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

  private judge(machine: StateMachine, { index, wallMs }: Batch, command: Command, run: () => Result): Result {
    const policy = this.policies.newest;
    const { revision } = machine;
    const writes = this.writesOf(command).map((write) => write && { ...write, needs: needsOf(write.demand, machine) });
    const result = run();
    for (const [i, write] of writes.entries()) {
      if (!write) continue;
      const { visit, needs } = write;
      const rejected = result.kind === 'leaseKeepAlive' ? result.ttlsMs[i] === NOT_ALLOWED : isRejection(result);
      const may = visit.identities.map((who) => policy.allows(who, needs, wallMs) && !this.exceedsItsUser(command));
      const wrong = (what: string): void =>
        this.world.violated('permissions', `entry ${index} ${what} ${visit.words}, which needs ${needs.join(', ')}`);
      if (!may.includes(!rejected)) wrong(rejected ? 'refuses' : 'applies');
      if (rejected && machine.revision !== revision) wrong('denies and yet applies');
      visit.refusedInLog ||= rejected;
      if (policy.enabled) this[rejected ? 'refused' : 'allowed']++;
    }
    if (command.kind === 'changeAuth' && result.kind !== 'error') {
      this.world.trace.note('changes permissions', `e${index}`, JSON.stringify(command.change));
      this.policies.add(index, policy.with(command.change, wallMs));
    }
    return result;
  }

  /** Whether the command creates a token with more permissions than its user, which is never allowed. */
  private exceedsItsUser(command: Command): boolean {
    if (command.kind !== 'changeAuth' || command.change.action !== 'addToken') return false;
    const policy = this.policies.newest;
    const user = policy.users.get(command.change.user);
    return user !== undefined && command.change.grants.some((grant) => !policy.has(user.life, grantText(grant)));
  }

  /** @param apply runs the command or the packet's operations, unless they are deduplicated */
  private once<T extends { readonly result: Result }>(command: Command, id: string, apply: () => T): T {
    const visit = this.batch && this.writesOf(command)[0]?.visit;
    if (!visit) return apply();
    const { runs, remembered, policies, world } = this;
    const names = visit.identities.map((who) => `${policies.newest.userOf(who)?.life ?? nobody} ${id}`);
    const outcome = apply();
    if (this.runs === runs && !(command.kind === 'bulk' && isRejection(outcome.result))) {
      this.repeats++;
      if (!names.some((name) => remembered.has(name)))
        world.violated(
          'deduplication',
          `${visit.words} was deduplicated as ${id}, but its user has had no such request applied`,
        );
    } else if (!isRejection(outcome.result) && !isStale(outcome.result)) {
      if (names.every((name) => remembered.get(name)))
        world.violated(
          'deduplication',
          `${visit.words} was applied, but its user's request ${id} had already been applied`,
        );
      this.rememberedLast.push(...names.filter((name) => !remembered.has(name)));
      for (const name of names) remembered.set(name, names.length === 1);
    }
    return outcome;
  }

  /** An element is undefined if the write was not sent by a simulated user. */
  private writesOf(command: Command): (Write | undefined)[] {
    return labelsOf(command, this.requestId).map((label) => this.writes.get(label));
  }
}

/** A command that was prepared from outdated state changes nothing, and its member sends it again with the same ID. */
function isStale(result: Result): boolean {
  return result.kind === 'error' && result.reason === 'PUBLICATION_STALE';
}

function isRejection(result: Result): boolean {
  return result.kind === 'error' && isDenial(result.reason);
}

/**
 * Returns labels that identify the sender of a command. The principal in the log cannot be used, because it is under
 * test.
 */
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
