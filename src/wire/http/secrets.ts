import * as z from 'zod';
import { count } from './common.js';

const MasterKey = z.object({
  name: z.string(),
  fingerprint: z.string().describe('Distinguishes keys that have the same name.'),
  inUse: z.boolean(),
  dataKeys: count.describe(
    'Number of data keys that this key wraps. If 0 and the key is not in use, only older backups need it.',
  ),
  missingOn: z.array(z.string()).describe('Members that lack the key or did not respond.'),
});

export const SecretsStatus = z
  .object({ keys: z.array(MasterKey), problems: z.array(z.string()) })
  .meta({ id: 'SecretsStatus' });
export type SecretsStatus = z.infer<typeof SecretsStatus>;
