import * as z from 'zod';
import { count } from './common.js';

const MasterKey = z.object({
  name: z.string(),
  fingerprint: z.string().describe('Tells two keys of one name apart.'),
  inUse: z.boolean(),
  dataKeys: count.describe('How many it wraps. With none, and not in use, only older snapshots need it.'),
  missingOn: z.array(z.string()).describe('Members that do not have it, or are silent.'),
});

export const SecretsStatus = z
  .object({ keys: z.array(MasterKey), problems: z.array(z.string()) })
  .meta({ id: 'SecretsStatus' });
export type SecretsStatus = z.infer<typeof SecretsStatus>;
