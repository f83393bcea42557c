/** The server-sent events of `/api/v1/events`, by name. */
import * as z from 'zod';
import { Cluster } from './cluster.js';
import { Failure, revision, time } from './common.js';
import { DocumentSummary } from './documents.js';
import { ServiceName, ServiceSummary } from './services.js';

export const events = {
  reset: z
    .object({ revision })
    .describe(
      'Reload all data. Sent when the stream starts or cannot resume, when too much has changed, or when your permissions change.',
    ),
  changes: z
    .object({
      revision,
      services: z
        .array(ServiceSummary)
        .describe('The current state of the services whose instances or settings changed.'),
      removedServices: z.array(ServiceName),
      documents: z.array(DocumentSummary).describe('The latest version of each changed document, including deletions.'),
      namespaces: z.array(z.string()).describe('Namespaces whose releases, proposals, schemas or settings changed.'),
    })
    .describe('Sent at most four times a second.'),
  heartbeat: z
    .object({ revision, atMs: time })
    .describe('Sent at the start and every 2 s. If the revision has changed, keys may have changed.'),
  cluster: Cluster.describe('Sent at the start and every 2 s.'),
  subscribers: z
    .object({ services: z.boolean(), documents: z.boolean() })
    .describe(
      'Whether a subscriber of services or of documents connected, disconnected or acknowledged a change. Sent at most every 2 s.',
    ),
  end: Failure.describe('The reason why the member is closing the stream.'),
};

export type Events = { [Name in keyof typeof events]: z.infer<(typeof events)[Name]> };
