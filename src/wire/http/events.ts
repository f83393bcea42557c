/** The server-sent events of `/api/v1/events`, by name. */
import * as z from 'zod';
import { Cluster } from './cluster.js';
import { Failure, revision, time } from './common.js';
import { DocumentSummary } from './documents.js';
import { ServiceName, ServiceSummary } from './services.js';

export const events = {
  reset: z
    .object({ revision })
    .describe('Read again what you show: the stream begins or cannot resume, too much changed, or your rights did.'),
  changes: z
    .object({
      revision,
      services: z.array(ServiceSummary).describe('Whose instances or settings changed, as they are now.'),
      removedServices: z.array(ServiceName),
      documents: z.array(DocumentSummary).describe('The newest version of each that changed, deletions too.'),
      namespaces: z.array(z.string()).describe('Whose releases, proposals, schemas or settings changed.'),
    })
    .describe('At most four a second.'),
  heartbeat: z
    .object({ revision, atMs: time })
    .describe('At the start and every 2 s. Keys may have changed if the revision has.'),
  cluster: Cluster.describe('At the start and every 2 s.'),
  subscribers: z
    .object({ services: z.boolean(), documents: z.boolean() })
    .describe('Of which kind some subscriber came, went or confirmed something. At most every 2 s.'),
  end: Failure.describe('Why the member ends the stream.'),
};

export type Events = { [Name in keyof typeof events]: z.infer<(typeof events)[Name]> };
