import { since } from '../../../base/levels.js';
import { need } from '../../../model/grant.js';
import { checkConfigKey, checkNamespace, checkNotNegative } from '../../../model/validate.js';
import type { ForgetRequest, ForgetResponseIn } from '../../../proto/gen/quorate.js';
import { atLevel } from '../../../server/level.js';
import type { UnaryCall } from '../../../server/unary-call.js';

export function onForget({ namespace, key, version }: ForgetRequest, call: UnaryCall<ForgetResponseIn>): void {
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(version, 'version');
  call.require(need.admin);
  const command = { kind: 'configForget', namespace, key, version } as const;
  atLevel(call, since.secrets, () =>
    call.submit(command, '', 'configPublish', (_result, header) => ({ header, version })),
  );
}
