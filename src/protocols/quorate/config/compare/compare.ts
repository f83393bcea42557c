/** `quorate.v1.CompareService`. */
import { limits } from '../../../../base/limits.js';
import { checkPattern, coveredBy } from '../../../../core/model/config-schema.js';
import { need } from '../../../../core/model/grant.js';
import { checkAtMost, checkLimit } from '../../../../core/model/validate.js';
import { headerOf } from '../../../../server/call/header.js';
import type { UnaryCall } from '../../../../server/call/unary-call.js';
import { ComparisonPage } from '../../../../server/config/compare/comparison.js';
import type { Handlers } from '../../../../server/grpc/handlers.js';
import { fillPage } from '../../../../server/paging/timed-page.js';
import { type CompareRequest, type CompareResponseIn, compareService } from '../../../../wire/proto/gen/quorate.js';
import { comparedMessage } from '../../../../wire/proto/plain-comparison.js';
import { pageToken, parsePageToken, readOfPage } from '../../page-token.js';
import { defaultPageSize } from '../list.js';
import { onCopy } from './copy.js';
import { directionOf } from './direction.js';

export function serveCompare(table: Handlers): void {
  table.unary(compareService.compare, onCompare);
  table.unary(compareService.copy, onCopy);
}

export function onCompare(request: CompareRequest, call: UnaryCall<CompareResponseIn>): void {
  const direction = directionOf(request);
  const { source, target } = request;
  const patterns = request.patterns.length > 0 ? request.patterns : ['*'];
  checkAtMost('patterns', patterns.length, 'entries', limits.pageItems);
  for (const pattern of patterns) checkPattern(pattern, 'patterns');
  const pageSize = checkLimit(request.pageSize, 'page_size', defaultPageSize, limits.pageItems);
  const list = `${source} ${target} ${patterns.join()}`;
  const after = request.pageToken
    ? parsePageToken(list, request.pageToken, '', 'source, target and patterns')
    : undefined;
  const namespaces = [source, target];
  call.require(...namespaces.map((namespace) => need.some(need.documents('read', namespace, ''))));
  const mayReadAll = (namespace: string) =>
    patterns.every((pattern) => call.permissions.allows(coveredBy('read', { namespace, pattern })));
  call.read(readOfPage(after, request.read), (machine) => {
    const revision = after?.revision ?? machine.revision;
    const comparison = new ComparisonPage(call, { ...direction, patterns, after: after?.key, revision, pageSize });
    fillPage(call, comparison, (isLast) =>
      call.reply({
        header: headerOf(call.replica, revision),
        documents: comparison.documents.map(comparedMessage),
        identical: comparison.identical,
        restricted: !namespaces.every(mayReadAll),
        nextPageToken: isLast ? '' : pageToken(list, { revision, key: comparison.last }),
      }),
    );
  });
}
