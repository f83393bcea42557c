import * as z from 'zod';
import { count, revision, silent, time } from './common.js';

export const Subscriber = z
  .object({
    name: z.string().describe('Empty: it gave none, and confirms nothing. What was sent to it counts instead.'),
    address: z.string(),
    member: z.string(),
    sinceMs: time.describe('When its watch began.'),
    current: z.boolean().describe('It has the newest that is meant for it.'),
    revision: revision.describe('It works with the state at this revision; 0: with none yet.'),
    version: count.optional().describe('Of the document that it works with, if that is known.'),
    consumer: z.string().optional().describe('Its name as a consumer, by which releases choose it.'),
    release: revision.optional().describe('That its version belongs to, while that is not for all.'),
    refusal: z.string().optional().describe('Why it does not work with the newest.'),
  })
  .meta({ id: 'Subscriber' });
export type Subscriber = z.infer<typeof Subscriber>;

export const Subscribers = z
  .object({
    total: count,
    current: count,
    subscribers: z.array(Subscriber).describe('Those that lag first; at most 1,000 of each member.'),
    silent,
  })
  .meta({ id: 'Subscribers' });
export type Subscribers = z.infer<typeof Subscribers>;

const ConsumerState = z
  .object({
    name: z.string(),
    member: z.string(),
    current: z.boolean(),
    version: count.describe('That it works with; 0: none, or not known.'),
    release: revision.describe('That this version belongs to; 0: none.'),
    refusal: z.string().describe('Empty: it has refused nothing.'),
    tookMs: count.describe('From the arrival of the last change until it acted by it.'),
  })
  .meta({ id: 'ConsumerState' });

export const Uptake = z
  .object({
    total: count,
    current: count.describe('Those that act by the version for all, or by that of a release which they are in.'),
    refused: count,
    versions: z.array(z.object({ version: count, consumers: count })).describe('Highest first.'),
    consumers: z.array(ConsumerState).describe('At most 100: who has refused, then who lags, then who has a release.'),
    slowest: ConsumerState.optional(),
    silent,
  })
  .meta({ id: 'Uptake' });
export type Uptake = z.infer<typeof Uptake>;
