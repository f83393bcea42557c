import { fullName } from '../../model/config-keys.js';
import type { Publication } from '../../model/publication.js';
import { isSecret } from '../../model/secret.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { stale } from './staleness.js';

/** A secret stays one. */
export function checkSealed({ secrets }: Parts, { changes }: Publication): ErrorResult | undefined {
  const open = changes.find(
    ({ namespace, key, content }) => content !== 'delete' && !isSecret(content) && secrets.has(namespace, key),
  );
  return open && stale(`${fullName(open)} has become a secret meanwhile`);
}
