import { definitions } from './gen/xds-definitions.js';
import { Reader } from './reader.js';
import { Schema } from './schema.js';

/** The subset of the xDS API that members serve (`proto/xds`). */
export const xdsSchema = new Schema({ definitions, reader: Reader, zero: 0 });
