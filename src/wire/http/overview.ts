import * as z from 'zod';
import { Bytes, count } from './common.js';
import { DocumentSummary } from './documents.js';
import { InstanceEvent, ServiceName } from './services.js';

export const Namespace = z.object({ name: z.string(), services: count, instances: count, documents: count });
export type Namespace = z.infer<typeof Namespace>;

export const Change = z
  .discriminatedUnion('kind', [
    DocumentSummary.extend({ kind: z.literal('document') }),
    InstanceEvent.extend({
      kind: z.literal('instances'),
      ...ServiceName.shape,
      count: count.describe('Number of instances of the service that had the same event within a minute.'),
      ids: z.array(z.string()).describe('The IDs of up to three of those instances.'),
    }),
  ])
  .meta({ id: 'Change' });
export type Change = z.infer<typeof Change>;

export const Hit = z
  .discriminatedUnion('kind', [
    ServiceName.extend({ kind: z.literal('service') }),
    ServiceName.extend({ kind: z.literal('instance'), id: z.string(), address: z.string(), port: count }),
    z.object({ kind: z.literal('document'), namespace: z.string(), key: z.string() }),
    z.object({ kind: z.literal('member'), name: z.string() }),
    z.object({ kind: z.literal('key'), key: Bytes }),
  ])
  .meta({ id: 'Hit' });
export type Hit = z.infer<typeof Hit>;
