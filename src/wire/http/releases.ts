import * as z from 'zod';
import { count, time } from './common.js';

const texts = z.array(z.string()).readonly().optional();

export const ReleaseStep = z
  .strictObject({
    count: z.int32().optional().describe('So many consumers. With neither this nor `percent`: all that it selects.'),
    percent: z.int32().optional(),
    services: texts.describe('`namespace/service`.'),
    zones: texts,
    versions: texts,
    expressions: texts.describe('Over labels, such as `tier=beta`.'),
    by: z
      .string()
      .optional()
      .describe('A label, `zone`, `version` or `instance`: consumers with the same value are chosen together.'),
    forMs: count.optional().describe('Good time before the guard goes on; 5 minutes by default.'),
  })
  .meta({ id: 'ReleaseStep' });
export type ReleaseStep = z.infer<typeof ReleaseStep>;

export const Rollout = z.object({
  steps: z
    .array(ReleaseStep)
    .readonly()
    .describe('After the last one it is for all. By default one consumer, then 25 %.'),
  byHand: z.boolean().describe('No guard takes it on or back.'),
  acceptRefusals: z.int32(),
});

export const insisting = {
  replace: z.boolean().optional().describe('Take back the release that has the document.'),
  again: z.boolean().optional().describe('Also a content that the guard has taken back.'),
};

const ConsumerCounts = z
  .object({ consumers: count, failing: count, unchecked: count, refused: count, calls: count, errors: count })
  .meta({ id: 'ConsumerCounts' });

export const Release = z
  .object({
    namespace: z.string(),
    id: count.describe('The revision in which it began.'),
    state: z.enum(['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK']),
    versions: z
      .array(z.object({ key: z.string(), version: count, base: count.describe('For all when it began.') }))
      .readonly(),
    ...Rollout.shape,
    step: count.describe('The last one that was taken, from 1.'),
    author: z.string(),
    comment: z.string(),
    beganAtMs: time,
    movedAtMs: time,
    movedBy: z.string(),
    byGuard: z.boolean(),
    why: z.string().describe('Of its last change.'),
    judgement: z
      .object({
        verdict: z.enum(['GOOD', 'BAD', 'UNSURE']),
        why: z.string(),
        chosen: ConsumerCounts,
        rest: ConsumerCounts,
        before: ConsumerCounts.optional().describe('Without a control group: `chosen` as they were before the step.'),
        goodMs: count.describe('Good time of the current step so far.'),
        atMs: time,
      })
      .optional()
      .describe("The guard's last one."),
  })
  .meta({ id: 'Release' });
export type Release = z.infer<typeof Release>;

export const OpenRelease = Release.pick({
  namespace: true,
  id: true,
  state: true,
  step: true,
  author: true,
  movedAtMs: true,
  byGuard: true,
  why: true,
})
  .extend({ key: z.string().describe('Of its first document.'), documents: count })
  .meta({ id: 'OpenRelease' });
export type OpenRelease = z.infer<typeof OpenRelease>;

const PreviewedConsumer = z
  .object({
    name: z.string(),
    processes: count,
    instances: count.describe('The highest number of instances that it has registered in one service.'),
  })
  .meta({ id: 'PreviewedConsumer' });

export const ReleasePreview = z
  .object({
    steps: z
      .array(
        z.object({
          step: ReleaseStep,
          chosen: count.describe('Processes of its audience that have the release after this step.'),
          of: count,
          consumers: z.array(PreviewedConsumer).readonly().describe('Those that this step adds; at most 1,000.'),
          unlisted: count.describe('How many more it adds.'),
        }),
      )
      .readonly(),
    shared: z
      .array(PreviewedConsumer)
      .readonly()
      .describe('Names that several processes share, and clients with several instances of one service.'),
    silent: z.array(z.string()).readonly().describe('Members whose consumers are not counted.'),
  })
  .meta({ id: 'ReleasePreview' });
export type ReleasePreview = z.infer<typeof ReleasePreview>;
