/**
 * Converts canary releases to the plain objects that the client and the HTTP API use. See release.proto for the fields.
 */
import { present } from '../../base/assert.js';
import { _quorate_v1_MoveReleaseRequest_Move as Move } from './gen/quorate/v1/MoveReleaseRequest.js';
import type {
  PoliciesResponse,
  PreviewReleaseResponse,
  Release as ReleaseMessage,
  RolloutIn,
  Rollout as RolloutMessage,
} from './gen/quorate.js';

export const moveNumbers = Move;

/** The names of the protobuf enum's values, in order, starting at 1. */
export const releaseStates = ['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK'] as const;
export const releaseMoves = ['NEXT', 'FINISH', 'BACK', 'HOLD', 'RESUME'] as const;
const verdicts = ['GOOD', 'BAD', 'UNSURE'] as const;

/**
 * Selects the consumers that a step adds. All given conditions must match. If neither `count` nor `percent` is set, the
 * step includes all matching consumers.
 */
export interface ReleaseStep {
  readonly count?: number;
  readonly percent?: number;
  /** Services, as `namespace/service`. */
  readonly services?: readonly string[];
  readonly zones?: readonly string[];
  readonly versions?: readonly string[];
  /** Label selectors: `tier=beta`, `tier in (a, b)`, `!tier`. */
  readonly expressions?: readonly string[];
  /** A label, `zone`, `version` or `instance`: consumers with the same value are chosen together. */
  readonly by?: string;
  /** How long canary analysis must be healthy before the release advances. Default: 5 minutes. */
  readonly forMs?: number;
  /** Marks the final step that `bakeMs` adds. In a request, such a step is ignored. */
  readonly bake?: boolean;
  /** After this step, the release waits until someone advances it, while canary analysis goes on. */
  readonly approval?: boolean;
  /** Marks the step that is added to give one canary to each service that has had none. In a request, it is ignored. */
  readonly remainingServices?: boolean;
}

export interface RolloutOptions {
  /** The release is promoted after the last step. Default: the release policy's, or one consumer and then 25%. */
  readonly steps?: readonly ReleaseStep[];
  /** Manual mode: canary analysis neither advances nor rolls back the release. */
  readonly byHand?: boolean;
  /** How many consumers may reject the new version before the release is rolled back. */
  readonly acceptRefusals?: number;
  /** PromQL queries that end with a threshold, such as `max(queue_length) < 100`. A violation causes a rollback. */
  readonly conditions?: readonly string[];
  /** After the last step, gives the release to all consumers and keeps analyzing it for this long. */
  readonly bakeMs?: number;
  /** If the release policy has steps, uses those, with any filters, grouping and duration of the first of `steps`. */
  readonly preferPolicySteps?: boolean;
  /** Intended degradations, which cause no rollback: `refusals` (more 4xx responses) and `slowdown`. */
  readonly tolerate?: readonly string[];
}

/** The plan of a release, with the defaults filled in. */
export type Rollout = Required<Pick<RolloutOptions, 'steps' | 'byHand' | 'acceptRefusals'>> &
  Pick<RolloutOptions, 'conditions' | 'bakeMs' | 'tolerate'>;

/** Defaults and rules for changing documents. A document follows the policy with the most specific pattern. */
export interface ReleasePolicy {
  /** A document key, or a prefix followed by `*`. */
  readonly pattern: string;
  /** The steps of a release that specifies none. */
  readonly steps: readonly ReleaseStep[];
  /** PromQL conditions that are added to every release with canary analysis. */
  readonly conditions: readonly string[];
  /** The default and minimum bake time. */
  readonly bakeMs: number;
  /** Documents change only through a release, a rollback or an override. */
  readonly requireRelease: boolean;
  /** Releases need canary analysis with a health signal, and only the analysis advances them. */
  readonly requireSignal: boolean;
  /** A health check is not enough: each service needs requests or metrics. Implies `requireSignal`. */
  readonly requireTraffic?: boolean;
  /** A document cannot be deleted while a consumer watches or polls it. */
  readonly protectInUse: boolean;
  /** Degradations that a release tolerates if the policies of all its documents agree: `refusals` and `slowdown`. */
  readonly tolerate?: readonly string[];
}

/** The state of the canaries or the control group at one time. */
export interface GroupSample {
  readonly consumers: number;
  /** Includes the consumers that rejected the release. */
  readonly failing: number;
  /** The fraction of the reported requests that failed or hung, if there were any. */
  readonly errorRate?: number;
  /** The fractions that were refused and that hung, if the group's libraries report them. */
  readonly refusedRate?: number;
  readonly hungRate?: number;
  /** The median and the 90th percentile of the duration of successful requests. */
  readonly p50Ms?: number;
  readonly p90Ms?: number;
}

/** Measurements of canary analysis, which hold until the next sample. */
export interface AnalysisSample {
  readonly atMs: number;
  readonly canaries: GroupSample;
  readonly control: GroupSample;
  /** The value of each condition's query, or null if it had none. */
  readonly values: readonly (number | null)[];
  /** The release's step, starting at 1. Missing in samples that an older version recorded. */
  readonly step?: number;
  /** The release was suspended, so its canaries had the stable version. */
  readonly suspended?: boolean;
}

export type ConsumerCounts = Readonly<
  Record<'consumers' | 'failing' | 'unchecked' | 'refused' | 'calls' | 'errors', number>
>;

/** The requests of a group of consumers. A field is absent if the group's libraries do not report it. */
export interface RequestSummary {
  readonly requests: number;
  readonly failed: number;
  readonly refused?: number;
  readonly hung?: number;
  /** The median and the 90th percentile of the duration, estimated from a histogram. */
  readonly p50Ms?: number;
  readonly p90Ms?: number;
}

export interface ServiceAnalysis {
  /** `namespace/service`, or a description of consumers that have no service. */
  readonly service: string;
  readonly consumers: number;
  readonly canaries: number;
  /** healthy, unverified, unknown, untried or failing. */
  readonly health: string;
  /** The signals that have shown its canaries to work: `requests`, `metrics`, `job runs` and `health check`. */
  readonly evidence: readonly string[];
  /** The last 30 s of the canaries and of the control group, and 30 s of the service from before the step. */
  readonly canaryRequests?: RequestSummary;
  readonly controlRequests?: RequestSummary;
  readonly requestsBefore?: RequestSummary;
  /** The outcomes that its consumers report: `failed`, `refused`, `hung` and `duration`. Absent if there are none. */
  readonly outcomes?: readonly string[];
  /** How many of its consumers are jobs, which run only from time to time. Absent if none is. */
  readonly jobs?: number;
}

export interface Judgement {
  readonly verdict: (typeof verdicts)[number];
  readonly why: string;
  /** The error text of a consumer or of Prometheus that `why` quotes. */
  readonly detail?: string;
  /** The counts for the canaries, which are the consumers that have the release. */
  readonly chosen: ConsumerCounts;
  readonly rest: ConsumerCounts;
  /** The canaries' counts before this step, as a baseline. Set only if there is no control group. */
  readonly before?: ConsumerCounts;
  /** How long the current step has been healthy. */
  readonly goodMs: number;
  /** True if the verdict is GOOD only because no harm shows: no health signal has confirmed the canaries. */
  readonly unverified?: boolean;
  /** Up to 20 canaries, the worst first. `health` is healthy, unverified, unknown, failing or rejected. */
  readonly canaries?: readonly { readonly name: string; readonly health: string }[];
  /** Up to 50 consuming services, the worst first. */
  readonly services?: readonly ServiceAnalysis[];
  /** Up to 48 samples that cover the whole release, oldest first. */
  readonly history?: readonly AnalysisSample[];
  readonly atMs: number;
}

export interface Release extends Rollout {
  readonly namespace: string;
  /** The revision at which the release started. */
  readonly id: number;
  readonly state: (typeof releaseStates)[number];
  /** `base` is the stable version when the release started. */
  readonly versions: readonly { readonly key: string; readonly version: number; readonly base: number }[];
  /** The current step, starting at 1. */
  readonly step: number;
  readonly author: string;
  /** The authenticated user who started the release. Absent if the caller was anonymous. */
  readonly user?: string | undefined;
  /** The Git commit that the changes come from. */
  readonly commit?: string | undefined;
  readonly comment: string;
  readonly beganAtMs: number;
  /** The time, author and reason of the last state change. */
  readonly movedAtMs: number;
  readonly movedBy: string;
  /** The authenticated user behind `movedBy`. */
  readonly movedByUser?: string | undefined;
  readonly byGuard: boolean;
  readonly why: string;
  /** True while canary analysis has returned all canaries to the stable version, before a retry or a rollback. */
  readonly suspended?: boolean;
  /** True if the release is WAITING because its step needs approval. */
  readonly awaitsApproval?: boolean;
  /** The latest canary analysis result. */
  readonly judgement?: Judgement;
}

export interface PreviewedConsumer {
  readonly name: string;
  readonly processes: number;
  /** The highest number of instances that the consumer has registered in one service. */
  readonly instances: number;
}

export interface StepPreview {
  readonly step: ReleaseStep;
  /**
   * After this step, `chosen` processes have the release, out of the `of` processes that match the step's conditions.
   */
  readonly chosen: number;
  readonly of: number;
  /** The consumers that this step adds; at most 1,000. Empty unless the caller may read the documents. */
  readonly consumers: readonly PreviewedConsumer[];
  /** Number of further consumers that are not listed. */
  readonly unlisted: number;
}

export interface UnwatchedReaders {
  /** `anonymous` for watches and long polls without a consumer identity, or `sync` for synced ConfigMaps and Secrets. */
  readonly kind: string;
  readonly count: number;
  /** At most 100. Empty unless the caller may read the documents. */
  readonly names: readonly string[];
}

export interface ReleasePreview {
  readonly steps: readonly StepPreview[];
  /**
   * Consumers that a release can only select as a whole: names that several processes share, and clients with several
   * instances of one service.
   */
  readonly shared: readonly PreviewedConsumer[];
  /** Members whose consumers are not counted. */
  readonly silent: readonly string[];
  /** The number of consumers that have no health signal. A release to them advances on time alone. */
  readonly unverified: number;
  /** What those consumers lack and how to add it, and any metric condition that does not hold now. */
  readonly missingSignals: readonly string[];
  /** The entries of `missingSignals` that explain how to add a health signal. */
  readonly signalAdvice: readonly string[];
  /** The number of `unverified` consumers that use Nacos, Apollo or Consul, and so cannot reject a release either. */
  readonly unmonitored: number;
  /**
   * The number of consumers that are left out of the steps that select or group by label, because the caller may not
   * read their service. The release itself may select them.
   */
  readonly withheld: number;
  /** The readers that get the new value without canary analysis watching them. */
  readonly unwatched: readonly UnwatchedReaders[];
}

export function plainPreview(response: PreviewReleaseResponse): ReleasePreview {
  const { rollout, steps, shared, silent, unverified, missingSignals, signalAdvice, unmonitored, withheld } = response;
  const plain = ({ name, processes, instances }: PreviewedConsumer) => ({ name, processes, instances });
  const asked = plainRollout(rollout).steps;
  return {
    steps: steps.map(({ chosen, of, consumers, unlisted }, i) => ({
      step: asked[i] ?? {},
      chosen,
      of,
      consumers: consumers.map(plain),
      unlisted,
    })),
    shared: shared.map(plain),
    silent,
    unverified,
    missingSignals,
    signalAdvice,
    unmonitored,
    withheld,
    unwatched: response.unwatched.map(({ kind, count, names }) => ({ kind, count, names })),
  };
}

export function plainRelease(message: ReleaseMessage | null): Release {
  const release = present(message ?? undefined, 'the response has a release');
  const { namespace, id, step, author, comment, beganAtMs, movedAtMs, movedBy, byGuard, why, judgement } = release;
  return {
    namespace,
    id,
    state: releaseStates[release.state - 1] ?? 'WAITING',
    versions: release.versions.map(({ key, version, base }) => ({ key, version, base })),
    ...plainRollout(release.rollout),
    step,
    author,
    comment,
    beganAtMs,
    movedAtMs,
    movedBy,
    user: release.user || undefined,
    commit: release.commit || undefined,
    movedByUser: release.movedByUser || undefined,
    byGuard,
    why,
    ...(release.suspended && { suspended: true }),
    ...(release.awaitsApproval && { awaitsApproval: true }),
    judgement: judgement ? plainJudgement(judgement) : undefined,
  };
}

export function plainRollout(rollout: RolloutMessage | null): Rollout {
  const { steps = [], byHand = false, acceptRefusals = 0, conditions = [], bakeMs = 0, tolerate = [] } = rollout ?? {};
  return {
    steps: steps.map(plainStep),
    byHand,
    acceptRefusals,
    ...(conditions.length > 0 && { conditions }),
    ...(bakeMs > 0 && { bakeMs }),
    ...(tolerate.length > 0 && { tolerate }),
  };
}

function plainStep(step: RolloutMessage['steps'][number]): ReleaseStep {
  const { who, count, percent, by, forMs, bake, approval, remainingServices } = step;
  const marks = {
    ...(bake && { bake }),
    ...(approval && { approval }),
    ...(remainingServices && { remainingServices }),
  };
  return { count, percent, ...who, by, forMs, ...marks };
}

/** Stops changes in a namespace, except rollbacks and changes to instances. Times are Unix milliseconds. */
export interface Freeze {
  readonly namespace: string;
  readonly reason: string;
  readonly author: string;
  readonly sinceMs: number;
  readonly untilMs: number;
}

export function plainFreeze({ namespace, reason, author, sinceMs, untilMs }: Freeze): Freeze {
  return { namespace, reason, author, sinceMs, untilMs };
}

export function plainPolicies({ policies }: PoliciesResponse): ReleasePolicy[] {
  return policies.map(({ pattern, steps, conditions, bakeMs, requireRelease, requireSignal, ...rest }) => ({
    pattern,
    steps: steps.map(plainStep),
    conditions,
    bakeMs,
    requireRelease,
    requireSignal,
    ...(rest.requireTraffic && { requireTraffic: true }),
    protectInUse: rest.protectInUse,
    ...(rest.tolerate.length > 0 && { tolerate: rest.tolerate }),
  }));
}

export function rolloutRequest(options: RolloutOptions): RolloutIn {
  const { steps, byHand, acceptRefusals, conditions, bakeMs, preferPolicySteps, tolerate } = options;
  const stepOf = ({ services, zones, versions, expressions, ...rest }: ReleaseStep) => ({
    ...rest,
    who: {
      services: services?.slice(),
      zones: zones?.slice(),
      versions: versions?.slice(),
      expressions: expressions?.slice(),
    },
  });
  return {
    steps: steps?.map(stepOf),
    byHand,
    acceptRefusals,
    conditions: conditions?.slice(),
    bakeMs,
    preferPolicySteps,
    tolerate: tolerate?.slice(),
  };
}

type JudgementMessage = NonNullable<ReleaseMessage['judgement']>;

function plainJudgement(message: JudgementMessage): Judgement {
  const { verdict, why, chosen, rest, before, goodMs, atMs, unverified, canaries, services, history } = message;
  return {
    verdict: verdicts[verdict - 1] ?? 'UNSURE',
    why,
    ...(message.detail && { detail: message.detail }),
    chosen: plainCounts(chosen),
    rest: plainCounts(rest),
    ...(before && { before: plainCounts(before) }),
    goodMs,
    atMs,
    unverified,
    canaries: canaries.map(({ name, health }) => ({ name, health })),
    services: services.map(plainService),
    history: history.map(plainSample),
  };
}

function plainService(message: JudgementMessage['services'][number]): ServiceAnalysis {
  const { canaryRequests, controlRequests, requestsBefore, outcomes, jobs, ...rest } = message;
  return {
    ...rest,
    ...(canaryRequests && { canaryRequests: plainRequests(canaryRequests) }),
    ...(controlRequests && { controlRequests: plainRequests(controlRequests) }),
    ...(requestsBefore && { requestsBefore: plainRequests(requestsBefore) }),
    ...(outcomes.length > 0 && { outcomes }),
    ...(jobs > 0 && { jobs }),
  };
}

function plainRequests({ requests, failed, refused, hung, p50Ms, p90Ms }: RequestSummary): RequestSummary {
  return { requests, failed, refused, hung, p50Ms, p90Ms };
}

function plainSample({
  atMs,
  canaries,
  control,
  values,
  step,
  suspended,
}: JudgementMessage['history'][number]): AnalysisSample {
  const group = (sample: GroupSample | null): GroupSample => {
    const { consumers = 0, failing = 0, errorRate, refusedRate, hungRate, p50Ms, p90Ms } = sample ?? {};
    return { consumers, failing, errorRate, refusedRate, hungRate, p50Ms, p90Ms };
  };
  return {
    atMs,
    canaries: group(canaries),
    control: group(control),
    values: values.map((value) => (Number.isNaN(value) ? null : value)),
    ...(step > 0 && { step, suspended }),
  };
}

function plainCounts(counts: ConsumerCounts | null): ConsumerCounts {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0, ...counts };
}
