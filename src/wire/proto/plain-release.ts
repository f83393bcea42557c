/**
 * Converts canary releases to the plain objects that the client and the HTTP API use. See release.proto for the fields.
 */
import { present } from '../../base/assert.js';
import { _quorate_v1_MoveReleaseRequest_Move as Move } from './gen/quorate/v1/MoveReleaseRequest.js';
import type {
  PreviewReleaseResponse,
  Release as ReleaseMessage,
  RolloutIn,
  Rollout as RolloutMessage,
} from './gen/quorate.js';

export const moveNumbers = Move;

/** The names of the protobuf enum's values, in order, starting at 1. */
const releaseStates = ['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK'] as const;
export const releaseMoves = ['NEXT', 'FINISH', 'BACK', 'HOLD'] as const;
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
}

export interface RolloutOptions {
  /** The release is promoted after the last step. Default: one consumer, then 25%. */
  readonly steps?: readonly ReleaseStep[];
  /** Manual mode: canary analysis neither advances nor rolls back the release. */
  readonly byHand?: boolean;
  /** How many consumers may reject the new version before the release is rolled back. */
  readonly acceptRefusals?: number;
}

export type ConsumerCounts = Readonly<
  Record<'consumers' | 'failing' | 'unchecked' | 'refused' | 'calls' | 'errors', number>
>;

export interface Judgement {
  readonly verdict: (typeof verdicts)[number];
  readonly why: string;
  /** The counts for the canaries, which are the consumers that have the release. */
  readonly chosen: ConsumerCounts;
  readonly rest: ConsumerCounts;
  /** The canaries' counts before this step, as a baseline. Set only if there is no control group. */
  readonly before?: ConsumerCounts;
  /** How long the current step has been healthy. */
  readonly goodMs: number;
  readonly atMs: number;
}

export interface Release extends Required<RolloutOptions> {
  readonly namespace: string;
  /** The revision at which the release started. */
  readonly id: number;
  readonly state: (typeof releaseStates)[number];
  /** `base` is the stable version when the release started. */
  readonly versions: readonly { readonly key: string; readonly version: number; readonly base: number }[];
  /** The current step, starting at 1. */
  readonly step: number;
  readonly author: string;
  readonly comment: string;
  readonly beganAtMs: number;
  /** The time, author and reason of the last state change. */
  readonly movedAtMs: number;
  readonly movedBy: string;
  readonly byGuard: boolean;
  readonly why: string;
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

export interface ReleasePreview {
  readonly steps: readonly StepPreview[];
  /**
   * Consumers that a release can only select as a whole: names that several processes share, and clients with several
   * instances of one service.
   */
  readonly shared: readonly PreviewedConsumer[];
  /** Members whose consumers are not counted. */
  readonly silent: readonly string[];
  /**
   * The number of Nacos and Apollo consumers that have no instance with a health check. Canary analysis detects only
   * their crashes.
   */
  readonly unmonitored: number;
  /**
   * The number of consumers that are left out of the steps that select or group by label, because the caller may not
   * read their service. The release itself may select them.
   */
  readonly withheld: number;
}

export function plainPreview(response: PreviewReleaseResponse): ReleasePreview {
  const { rollout, steps, shared, silent, unmonitored, withheld } = response;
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
    unmonitored,
    withheld,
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
    byGuard,
    why,
    judgement: judgement ? plainJudgement(judgement) : undefined,
  };
}

export function plainRollout(rollout: RolloutMessage | null): Required<RolloutOptions> {
  const { steps = [], byHand = false, acceptRefusals = 0 } = rollout ?? {};
  return {
    steps: steps.map(({ who, count, percent, by, forMs }) => ({ count, percent, ...who, by, forMs })),
    byHand,
    acceptRefusals,
  };
}

export function rolloutRequest({ steps, byHand, acceptRefusals }: RolloutOptions): RolloutIn {
  const stepOf = ({ services, zones, versions, expressions, ...rest }: ReleaseStep) => ({
    ...rest,
    who: {
      services: services?.slice(),
      zones: zones?.slice(),
      versions: versions?.slice(),
      expressions: expressions?.slice(),
    },
  });
  return { steps: steps?.map(stepOf), byHand, acceptRefusals };
}

function plainJudgement({
  verdict,
  why,
  chosen,
  rest,
  before,
  goodMs,
  atMs,
}: NonNullable<ReleaseMessage['judgement']>): Judgement {
  return {
    verdict: verdicts[verdict - 1] ?? 'UNSURE',
    why,
    chosen: plainCounts(chosen),
    rest: plainCounts(rest),
    ...(before && { before: plainCounts(before) }),
    goodMs,
    atMs,
  };
}

function plainCounts(counts: ConsumerCounts | null): ConsumerCounts {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0, ...counts };
}
