import { DocumentWaiters } from '../../../server/config/polling/document-waiters.js';
import type { Context } from '../context.js';
import type { ConsumerLinks } from '../naming/consumer-links.js';
import { ServedDocuments } from './served.js';

/** The dependencies of the configuration handlers. */
export interface ConfigContext extends Context {
  readonly documents: ServedDocuments;
  readonly waiters: DocumentWaiters;
  readonly links: ConsumerLinks;
}

export function configContext(context: Context, links: ConsumerLinks): ConfigContext {
  const { calls } = context;
  return { ...context, links, documents: new ServedDocuments(calls), waiters: new DocumentWaiters(calls.replica) };
}
