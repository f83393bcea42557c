import { plainCopy } from '../../../base/documents/value-copy.js';
import { configService, secretService } from '../../../wire/proto/gen/quorate.js';
import { onForget } from '../config/forget.js';
import { onSecretStatus } from '../config/secrets.js';
import { published } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export const secretRoutes = {
  'POST /forget/{namespace}/{key...}': native(
    configService.forget,
    onForget,
    (input) => input,
    (response) => {
      const { copies, unlistedCopies } = response;
      return { ...published(response), ...(copies.length > 0 && { copies: copies.map(plainCopy), unlistedCopies }) };
    },
  ),
  'GET /secrets': native(
    secretService.status,
    onSecretStatus,
    () => ({}),
    ({ keys, problems }) => ({
      keys: keys.map(({ name, fingerprint, inUse, dataKeys, missingOn }) => ({
        name,
        fingerprint,
        inUse,
        dataKeys,
        missingOn,
      })),
      problems,
    }),
  ),
} satisfies Partial<RouteHandlers>;
