import * as z from 'zod';
import { authenticatedUser, commit, count, silent, time } from './common.js';

const texts = z.array(z.string()).readonly().optional();

export const ReleaseStep = z
  .strictObject({
    count: z
      .int32()
      .optional()
      .describe('Number of consumers. If neither this nor `percent` is set, the step includes all matching consumers.'),
    percent: z.int32().optional(),
    services: texts.describe('`namespace/service`.'),
    zones: texts,
    versions: texts,
    expressions: texts.describe('Label selectors, such as `tier=beta` or `@name in (w1, w2)`.'),
    by: z
      .string()
      .optional()
      .describe('A label, `zone`, `version` or `instance`: consumers with the same value are chosen together.'),
    forMs: count
      .optional()
      .describe('How long canary analysis must be healthy before the release advances. Default: 5 minutes.'),
    bake: z
      .boolean()
      .optional()
      .describe('Marks the final step that `bakeMs` adds. In a request, such a step is ignored.'),
    approval: z.boolean().optional().describe('After this step, the release waits until someone advances it.'),
    remainingServices: z
      .boolean()
      .optional()
      .describe('Marks the step that gives one canary to each service that has had none. In a request, it is ignored.'),
  })
  .meta({ id: 'ReleaseStep' });
export type ReleaseStep = z.infer<typeof ReleaseStep>;

export const Rollout = z.object({
  steps: z
    .array(ReleaseStep)
    .readonly()
    .describe(
      "The release is promoted after the last step. Default: the release policy's, or one consumer and then 25%.",
    ),
  byHand: z.boolean().describe('Manual mode: canary analysis neither advances nor rolls back the release.'),
  acceptRefusals: z.int32(),
  conditions: texts.describe('PromQL queries that end with a threshold, such as `max(queue_length) < 100`.'),
  bakeMs: count
    .optional()
    .describe('After the last step, how long all consumers have the release before its promotion.'),
  tolerate: texts.describe('Intended degradations, which cause no rollback: `refusals` (4xx) and `slowdown`.'),
});

export const ReleasePolicy = z
  .object({
    pattern: z.string().describe('A document key, or a prefix followed by `*`. The most specific pattern applies.'),
    steps: z.array(ReleaseStep).readonly().describe('The steps of a release that specifies none.'),
    conditions: z.array(z.string()).readonly().describe('PromQL conditions that are added to every automatic release.'),
    bakeMs: count.describe('The default and minimum bake time.'),
    requireRelease: z.boolean().describe('Documents change only through a release, a rollback or an override.'),
    requireSignal: z.boolean().describe('Releases need canary analysis with a health signal.'),
    requireTraffic: z.boolean().optional().describe('Each service needs requests or metrics. Implies `requireSignal`.'),
    protectInUse: z.boolean().describe('A document cannot be deleted while a consumer watches or polls it.'),
    tolerate: texts.describe('Degradations that a release tolerates if the policies of all its documents agree.'),
  })
  .meta({ id: 'ReleasePolicy' });
export type ReleasePolicy = z.infer<typeof ReleasePolicy>;

export const Freeze = z
  .object({ namespace: z.string(), reason: z.string(), author: z.string(), sinceMs: time, untilMs: time })
  .meta({ id: 'Freeze' });

export const ReleasePolicies = z.object({
  policies: z.array(ReleasePolicy),
  freeze: Freeze.optional().describe('Present while the namespace is frozen.'),
});

const GroupSample = z
  .object({
    consumers: count,
    failing: count,
    errorRate: z.number().optional().describe('The fraction of the reported requests that failed or hung.'),
    refusedRate: z.number().optional(),
    hungRate: z.number().optional(),
    p50Ms: z.number().optional().describe('The median duration of successful requests.'),
    p90Ms: z.number().optional(),
  })
  .meta({ id: 'GroupSample' });

export const AnalysisSample = z
  .object({
    atMs: time,
    canaries: GroupSample,
    control: GroupSample,
    values: z.array(z.number().nullable()).readonly().describe("The value of each condition's query."),
    step: count.optional().describe('Starts at 1. Absent in samples that an older version recorded.'),
    suspended: z.boolean().optional(),
  })
  .meta({ id: 'AnalysisSample' });
export type AnalysisSample = z.infer<typeof AnalysisSample>;

export const forceParams = {
  replace: z.boolean().optional().describe('Abort any release in progress that includes the document.'),
  again: z.boolean().optional().describe('Allow content that canary analysis has rolled back before.'),
};

const ConsumerCounts = z
  .object({ consumers: count, failing: count, unchecked: count, refused: count, calls: count, errors: count })
  .meta({ id: 'ConsumerCounts' });

const RequestSummary = z
  .object({
    requests: count,
    failed: count,
    refused: count.optional(),
    hung: count.optional(),
    p50Ms: z.number().optional().describe('The median duration, estimated from a histogram.'),
    p90Ms: z.number().optional(),
  })
  .meta({ id: 'RequestSummary' });

export const ServiceAnalysis = z
  .object({
    service: z.string().describe('`namespace/service`, or a description of consumers that have no service.'),
    consumers: count,
    canaries: count,
    health: z.string().describe('healthy, unverified, unknown, untried or failing.'),
    evidence: z.array(z.string()).readonly().describe('Any of `requests`, `metrics`, `job runs` and `health check`.'),
    canaryRequests: RequestSummary.optional().describe('The last 30 s. Absent if no requests were reported.'),
    controlRequests: RequestSummary.optional(),
    requestsBefore: RequestSummary.optional().describe('30 s of the service from before the step.'),
    outcomes: texts.describe('Those that its consumers report: `failed`, `refused`, `hung` and `duration`.'),
    jobs: count.optional().describe('How many of its consumers are jobs, which run only from time to time.'),
  })
  .meta({ id: 'ServiceAnalysis' });
export type ServiceAnalysis = z.infer<typeof ServiceAnalysis>;

export const Release = z
  .object({
    namespace: z.string(),
    id: count.describe('The revision at which the release started.'),
    state: z.enum(['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK']),
    versions: z
      .array(
        z.object({
          key: z.string(),
          version: count,
          base: count.describe('The stable version when the release started.'),
        }),
      )
      .readonly(),
    ...Rollout.shape,
    step: count.describe('The current step, starting at 1.'),
    author: z.string(),
    user: authenticatedUser,
    commit,
    comment: z.string(),
    beganAtMs: time,
    movedAtMs: time,
    movedBy: z.string(),
    movedByUser: authenticatedUser,
    byGuard: z.boolean(),
    why: z.string().describe('The reason for the last state change.'),
    suspended: z.boolean().optional().describe('All canaries have the stable version, until a retry or a rollback.'),
    awaitsApproval: z.boolean().optional().describe('The release is WAITING because its step needs approval.'),
    judgement: z
      .object({
        verdict: z.enum(['GOOD', 'BAD', 'UNSURE']),
        why: z.string(),
        detail: z.string().optional().describe('The error text of a consumer or of Prometheus that `why` quotes.'),
        chosen: ConsumerCounts,
        rest: ConsumerCounts,
        before: ConsumerCounts.optional().describe(
          'If there is no control group, the counts of the `chosen` consumers before this step.',
        ),
        goodMs: count.describe('How long the current step has been healthy.'),
        atMs: time,
        unverified: z.boolean().optional().describe('The verdict is GOOD, but no health signal has confirmed it.'),
        canaries: z
          .array(z.object({ name: z.string(), health: z.string() }))
          .readonly()
          .optional()
          .describe('Up to 20, the worst first. `health` is healthy, unverified, unknown, failing or rejected.'),
        services: z.array(ServiceAnalysis).readonly().optional().describe('Up to 50, the worst first.'),
        history: z.array(AnalysisSample).readonly().optional().describe('Up to 48 samples. Each holds until the next.'),
      })
      .optional()
      .describe('The latest canary analysis result.'),
  })
  .meta({ id: 'Release' });
export type Release = z.infer<typeof Release>;

export const OpenRelease = Release.pick({
  namespace: true,
  id: true,
  state: true,
  step: true,
  author: true,
  user: true,
  movedAtMs: true,
  byGuard: true,
  suspended: true,
  awaitsApproval: true,
  why: true,
})
  .extend({ key: z.string().describe('The key of the first document in the release.'), documents: count })
  .meta({ id: 'OpenRelease' });
export type OpenRelease = z.infer<typeof OpenRelease>;

const PreviewedConsumer = z
  .object({
    name: z.string(),
    processes: count,
    instances: count.describe('The highest number of instances that the consumer has registered in one service.'),
  })
  .meta({ id: 'PreviewedConsumer' });

export const ReleasePreview = z
  .object({
    steps: z
      .array(
        z.object({
          step: ReleaseStep,
          chosen: count.describe('Number of processes in the audience that have the release after this step.'),
          of: count,
          consumers: z
            .array(PreviewedConsumer)
            .readonly()
            .describe('The consumers that this step adds; at most 1,000.'),
          unlisted: count.describe('Number of further consumers that are not listed.'),
        }),
      )
      .readonly(),
    shared: z
      .array(PreviewedConsumer)
      .readonly()
      .describe('Names that several processes share, and clients with several instances of one service.'),
    silent: z.array(z.string()).readonly().describe('Members whose consumers are not counted.'),
    unverified: count.describe('Number of consumers that have no health signal.'),
    missingSignals: z
      .array(z.string())
      .readonly()
      .describe('What those consumers lack and how to add it, and any metric condition that does not hold now.'),
    signalAdvice: z
      .array(z.string())
      .readonly()
      .describe('The entries of `missingSignals` that explain how to add a health signal.'),
    unmonitored: count.describe('Number of `unverified` consumers that use Nacos, Apollo or Consul.'),
    withheld: count.describe(
      'Number of consumers left out of the steps that use labels, because the caller cannot read their service.',
    ),
    unwatched: z
      .array(
        z.object({
          kind: z.string().describe('`anonymous` (no consumer identity) or `sync` (a synced ConfigMap or Secret).'),
          count,
          names: z
            .array(z.string())
            .readonly()
            .describe('At most 100. Empty unless the caller can read the documents.'),
        }),
      )
      .readonly()
      .describe('The readers that get the new value without canary analysis watching them.'),
  })
  .meta({ id: 'ReleasePreview' });
export type ReleasePreview = z.infer<typeof ReleasePreview>;

const CandidateValues = z.object({
  values: z.array(z.object({ value: z.string(), consumers: count })).describe('At most 50, sorted by value.'),
  unlisted: count.describe('Number of further values.'),
});

export const ReleaseCandidates = z
  .object({
    total: count.describe('Number of consumers. Processes that share a name count once.'),
    matching: count.describe('Number of consumers that match `q`.'),
    consumers: z
      .array(z.object({ name: z.string(), labels: z.record(z.string(), z.string()) }))
      .describe('At most 200, sorted by name. The labels include `zone` and `version`.'),
    services: CandidateValues,
    labels: z.array(CandidateValues.extend({ name: z.string() })).describe('At most 50, those with few values first.'),
    unlistedLabels: count,
    withheld: count.describe(
      'Number of consumers whose labels are omitted, because the caller cannot read their service.',
    ),
    truncated: z.boolean().describe('A member has too many consumers to report them all.'),
    silent,
  })
  .meta({ id: 'ReleaseCandidates' });
export type ReleaseCandidates = z.infer<typeof ReleaseCandidates>;
