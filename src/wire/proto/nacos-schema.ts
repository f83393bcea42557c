import { definitions } from './gen/nacos-definitions.js';
import { Reader } from './reader.js';
import { Schema } from './schema.js';

/** The envelope of Nacos' client protocol (`proto/nacos`). */
export const nacosSchema = new Schema({ definitions, reader: Reader, zero: 0 });
