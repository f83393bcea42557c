/** The long poll that carries all of a process's subscriptions and reports. */
import * as z from 'zod';
import { count, Failure } from './common.js';
import { BalancedEndpoint } from './services.js';

const name = z.string().describe('`namespace/name`.');
const lastTag = z.string().max(64).optional().describe('The `tag` of the last update. Omit it to get one.');
const tag = z.string().describe('Identifies this update. Compare tags only for equality.');
const ageMs = count.optional().describe('The age of the list with this tag. Only a fresher stale list replaces it.');
const error = Failure.extend({ status: count }).optional().describe('Why there is no content.');

export const PolledDocument = z.strictObject({
  name,
  tag: lastTag,
  pending: z.boolean().optional().describe('The process has neither applied nor rejected the update yet.'),
  rejected: z.string().optional().describe('Why the process rejected the update. Omit it if it was applied.'),
  using: count.optional().describe('With `rejected`: the version that the process uses instead.'),
});
export type PolledDocument = z.infer<typeof PolledDocument>;

export const polling = {
  consumer: z.string().describe("The consumer's name, or its identity as a JSON object."),
  zone: z.string().optional().describe('The zone whose instances get the most traffic.'),
  documents: z.array(PolledDocument).optional(),
  services: z.array(z.strictObject({ name, tag: lastTag, ageMs })).optional(),
  allowStale: z.boolean().optional().describe('A member without a quorum sends its own lists instead of an error.'),
  calls: count.optional().describe('Requests since the previous poll.'),
  errors: count.optional().describe('How many of them failed or hung.'),
  outcomes: z
    .strictObject({
      calls: count.describe('How many of the requests this object describes.'),
      refused: count,
      hung: count,
      durations: z
        .array(count)
        .describe('Successful requests under 4 ms, 8 ms and so on to 16,384 ms, and longer ones.'),
    })
    .optional(),
  exit: z
    .strictObject({ cause: z.enum(['orderly', 'crash', 'unknown']), reason: z.string().optional() })
    .optional()
    .describe('The process is ending. Repeat this in every further poll.'),
  leaving: z.boolean().optional().describe('This is the last poll. It gets no updates.'),
  waitMs: count.optional().describe('Wait up to this long for an update.'),
};

export const Updates = z.object({
  documents: z.array(
    z.object({
      name,
      tag,
      version: count.optional(),
      revision: count.optional().describe('The revision that wrote the version. Both go back only after a restore.'),
      release: count.optional().describe('The open release that the version belongs to. Do not cache such a version.'),
      secret: z.boolean().optional().describe('The value is a secret. Do not log or report errors that may quote it.'),
      value: z.string().optional().describe('Base64.'),
      error,
    }),
  ),
  services: z.array(z.object({ name, tag, instances: z.array(BalancedEndpoint).optional(), error })),
  acceptsOutcomes: z.boolean().optional().describe('Always true: every member accepts `outcomes`.'),
  staleMs: count.optional().describe('The member is cut off. Its lists are this old, and it sends no documents.'),
});
