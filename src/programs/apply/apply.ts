/**
 * Makes a cluster match a directory. Each round locks the directory, plans, makes the changes that are possible now, and
 * plans again to see the result. Between rounds, it waits for releases and reviews without the lock, so that a revert
 * can replace them.
 */
import { MiB } from '../../base/limits/units.js';
import { OutcomeCache } from '../../content/outcome-cache.js';
import { CommandError } from '../../terminal/exit-codes.js';
import type { Session } from '../../terminal/session.js';
import { type Change, idOf, type Pending } from './change.js';
import { OlderCommit } from './checkout.js';
import { Cluster, type DirectoryState } from './cluster.js';
import type { Directory } from './directory.js';
import { follow } from './follow.js';
import { DirectoryLock } from './lock.js';
import { makePlan, type Plan, type PlanOptions } from './plan.js';
import { InvalidDirectory } from './problems.js';
import { asChanging, asStored } from './resource-drift.js';
import { StepRunner } from './step-runner.js';

const cacheBytes = 128 * MiB;

export interface ApplyOptions extends PlanOptions {
  readonly follow?: boolean | undefined;
  readonly lockTimeout: number;
  readonly allowOlderCommit?: boolean | undefined;
  readonly signal: AbortSignal;
}

export type Result =
  | { readonly status: 'applied' }
  /** All changes have been rolled out, but a newer commit has been applied in the meantime. */
  | { readonly status: 'superseded' }
  | { readonly status: 'pending'; readonly pending: readonly Pending[] }
  /** Someone else has changed the cluster during the apply. */
  | { readonly status: 'different'; readonly changes: readonly Change[] };

export class Apply {
  /** The requests that have succeeded. */
  readonly done: string[] = [];
  private readonly cache = new OutcomeCache(cacheBytes);

  constructor(
    private readonly session: Session,
    private readonly directory: Directory,
    private readonly options: ApplyOptions,
  ) {}

  /** Plans without the lock, so that an invalid directory or an unchanged one causes no write at all. */
  async preview(): Promise<Plan> {
    try {
      return await this.plan();
    } catch (error) {
      // The problems may come from another apply that is halfway done.
      if (!(error instanceof InvalidDirectory && (await this.state()).locked)) throw error;
      return this.locked(() => this.plan());
    }
  }

  /** @param accept gets the plan that is about to be carried out, and throws to reject it */
  async run(preview: Plan, accept: (plan: Plan) => void): Promise<Result> {
    const round = await this.round(preview, accept);
    if (round.waiting.length === 0) return resultOf(round.plan);
    const until = this.options.follow ? this.options.signal : AbortSignal.abort();
    const pending = await follow(this.session.client.config, round.waiting, until, this.session.writeError);
    if (pending.length > 0) return { status: 'pending', pending };
    const deferred = new Set(round.plan.changes.filter((each) => each.deferred).map(idOf));
    // Only the deferred changes were accepted. Any other difference is someone else's doing.
    const isExpected = ({ changes }: Plan) => changes.every((each) => each.pending || deferred.has(idOf(each)));
    try {
      const next = await this.preview();
      if (!isExpected(next)) return resultOf(next);
      return await this.run(next, (plan) => {
        if (!isExpected(plan)) throw new CommandError('the cluster has changed during the apply: apply again');
      });
    } catch (error) {
      if (error instanceof OlderCommit && deferred.size === 0) return { status: 'superseded' };
      throw error;
    }
  }

  private async state(): Promise<DirectoryState> {
    return (await Cluster.of(this.session)).directory(this.directory.name);
  }

  private plan(cluster?: Cluster): Promise<Plan> {
    const { options, cache } = this;
    const requiresLastCommit = !options.allowOlderCommit;
    return makePlan(
      this.session,
      this.directory,
      { ...options, applies: true, requiresLastCommit },
      { cache, cluster },
    );
  }

  private async locked<T>(work: (lock: DirectoryLock) => Promise<T>): Promise<T> {
    const { lockTimeout: timeoutMs, signal } = this.options;
    return DirectoryLock.with(await Cluster.of(this.session), this.directory.name, { timeoutMs, signal }, work);
  }

  /** Returns the releases and proposals to wait for, with the plan that needs them. If there are none, it plans again. */
  private async round(preview: Plan, accept: (plan: Plan) => void): Promise<{ plan: Plan; waiting: Pending[] }> {
    const { checkout, takeOver, overwrite, signal } = this.options;
    const { steps, claims, disowns, unrecorded, settles, lastCommit } = preview;
    if ([steps, claims, disowns, unrecorded].flat().length === 0 && !settles && !checkout.newerThan(lastCommit)) {
      accept(preview);
      return { plan: preview, waiting: [...preview.pending] };
    }
    return this.locked(async (lock) => {
      const plan = await this.plan();
      accept(plan);
      // A second attempt must not stop at the documents that this one adopts, but needs --overwrite again.
      if (plan.settles && !overwrite) await lock.settle(plan.settles);
      // Both come first: after an interruption, an older commit must stay out, and nothing may be left without an owner.
      const commit = checkout.newerThan(plan.lastCommit);
      if (commit) await lock.record(commit);
      await lock.claim(plan.claims, takeOver);
      await lock.claim(asChanging(plan.unrecorded));
      const runner = new StepRunner({ lock, signal, report: this.session.writeError, done: this.done });
      const waiting = [...plan.pending, ...(await runner.run(plan.steps))];
      const cluster = plan.unrecorded.length > 0 ? await Cluster.of(this.session) : undefined;
      if (cluster) await lock.claim(await asStored(cluster, plan.unrecorded));
      if (plan.settles && overwrite) await lock.settle(plan.settles);
      const after = plan.steps.length > 0 && waiting.length === 0 ? await this.plan(cluster) : plan;
      await lock.disown(after.disowns);
      return { plan: after, waiting };
    });
  }
}

function resultOf({ changes }: Plan): Result {
  return changes.length > 0 ? { status: 'different', changes } : { status: 'applied' };
}
