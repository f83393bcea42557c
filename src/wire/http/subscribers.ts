import * as z from 'zod';
import { count, revision, silent, time } from './common.js';

export const Subscriber = z
  .object({
    name: z
      .string()
      .describe(
        'Empty for an anonymous subscriber, which sends no acknowledgments. Its progress is then what was sent to it.',
      ),
    address: z.string(),
    member: z.string(),
    sinceMs: time.describe('When the watch started.'),
    current: z.boolean().describe('The subscriber has the latest state intended for it.'),
    revision: revision.describe('The revision that the subscriber has applied. 0 if none yet.'),
    version: count.optional().describe('The document version that the subscriber uses, if known.'),
    consumer: z.string().optional().describe('The consumer name by which canary releases select the subscriber.'),
    release: revision
      .optional()
      .describe('The canary release that its version belongs to, until that version is promoted.'),
    refusal: z.string().optional().describe('Why the subscriber rejected the latest version or instance list.'),
  })
  .meta({ id: 'Subscriber' });
export type Subscriber = z.infer<typeof Subscriber>;

export const Subscribers = z
  .object({
    total: count,
    current: count,
    subscribers: z.array(Subscriber).describe('Lagging subscribers first; at most 1,000 per member.'),
    silent,
  })
  .meta({ id: 'Subscribers' });
export type Subscribers = z.infer<typeof Subscribers>;

const ConsumerState = z
  .object({
    name: z.string(),
    member: z.string(),
    current: z.boolean(),
    version: count.describe('The version that the consumer uses. 0 if none or unknown.'),
    release: revision.describe('The canary release that this version belongs to. 0 if none.'),
    refusal: z.string().describe('Why the consumer rejected a version. Empty if it rejected none.'),
    tookMs: count.describe('Time from receiving the last change to applying it.'),
  })
  .meta({ id: 'ConsumerState' });

export const Uptake = z
  .object({
    total: count,
    current: count.describe('Consumers that use the stable version, or the version of the release that they are in.'),
    refused: count,
    versions: z.array(z.object({ version: count, consumers: count })).describe('Highest version first.'),
    consumers: z
      .array(ConsumerState)
      .describe('At most 100: first those that rejected a version, then lagging ones, then those in a release.'),
    slowest: ConsumerState.optional(),
    silent,
  })
  .meta({ id: 'Uptake' });
export type Uptake = z.infer<typeof Uptake>;
