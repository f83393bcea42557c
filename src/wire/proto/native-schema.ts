import { definitions } from './gen/native-definitions.js';
import { Reader } from './reader.js';
import { Schema } from './schema.js';

/**
 * The native API and the internal messages. 64-bit integers are numbers, since our IDs and revisions are safe integers.
 */
export const nativeSchema = new Schema({ definitions, reader: Reader, zero: 0 });
