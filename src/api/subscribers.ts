import * as z from 'zod';
import { count, revision, silent, time } from './common.js';

export const Subscriber = z
  .object({
    name: z.string().describe('Empty: it gave none, and confirms nothing. What was sent to it counts instead.'),
    address: z.string(),
    member: z.string(),
    sinceMs: time.describe('When its watch began.'),
    current: z.boolean().describe('It has the newest.'),
    revision: revision.describe('It works with the state at this revision; 0: with none yet.'),
    version: count.optional().describe('Of the document that it works with, if that is known.'),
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
