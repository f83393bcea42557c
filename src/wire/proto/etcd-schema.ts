import { definitions } from './gen/etcd-definitions.js';
import { DecimalReader } from './reader.js';
import { Schema } from './schema.js';

/**
 * The etcd v3 API (`proto/etcd`). 64-bit integers are decimal strings, and fields keep their names from the .proto
 * files.
 */
export const etcdSchema = new Schema({ definitions, reader: DecimalReader, zero: '0' });
