import { DocumentWaiters } from '../../../server/config/polling/document-waiters.js';
import type { Context } from '../context.js';
import { ServedDocuments } from './served.js';

/** The dependencies of the configuration handlers. */
export interface ConfigContext extends Context {
  readonly documents: ServedDocuments;
  readonly waiters: DocumentWaiters;
}

export function configContext(context: Context): ConfigContext {
  const { calls } = context;
  return { ...context, documents: new ServedDocuments(calls), waiters: new DocumentWaiters(calls.replica) };
}
