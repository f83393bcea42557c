import { manifestJsonSchema } from '../../src/programs/apply/manifest-schema.js';
import { cliReference } from './cli.js';
import { clientReference } from './client.js';
import { errorReference } from './errors.js';
import { grpcReference } from './grpc.js';
import { limitsReference } from './limits.js';
import { settingsReference } from './settings.js';

/** The generated pages, by their path from the project root. */
export const generatedPages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/cli.md': cliReference,
  'docs/reference/client.md': clientReference,
  'docs/reference/errors.md': errorReference,
  'docs/reference/grpc.md': grpcReference,
  'docs/reference/limits.md': limitsReference,
  'docs/reference/quorate.schema.json': manifestJsonSchema,
  'docs/reference/settings.md': settingsReference,
};
