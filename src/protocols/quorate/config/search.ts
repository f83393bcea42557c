/** The Search RPC: finds text in the values of documents. */
import { limits } from '../../../base/limits.js';
import { namesBelow, need } from '../../../core/model/grant.js';
import {
  checkAtMost,
  checkConfigPrefix,
  checkLimit,
  checkNamespace,
  invalidField,
} from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { ContentSearch } from '../../../server/config/content-search.js';
import { fillPage } from '../../../server/paging/timed-page.js';
import type { SearchConfigRequest, SearchConfigResponseIn } from '../../../wire/proto/gen/quorate.js';
import { pageToken, parsePageToken, readOfPage } from '../page-token.js';
import { defaultPageSize } from './list.js';

export function onSearch(request: SearchConfigRequest, call: UnaryCall<SearchConfigResponseIn>): void {
  const { text, caseSensitive } = request;
  checkText(text);
  const prefix = prefixOf(request);
  const pageSize = checkLimit(request.pageSize, 'page_size', defaultPageSize, limits.pageItems);
  const list = JSON.stringify([prefix, text, caseSensitive]);
  const after = request.pageToken
    ? parsePageToken(list, request.pageToken, prefix, 'text, namespace, prefix and case sensitivity')
    : undefined;
  call.require(need.some({ kind: 'config', verb: 'read', ...namesBelow(prefix) }));
  call.read(readOfPage(after, request.read), ({ revision }) => {
    const search = new ContentSearch(call, { text, caseSensitive, prefix, after: after?.key, pageSize });
    fillPage(call, search, (isLast) => {
      const { documents, searched, skipped, last } = search;
      const nextPageToken = isLast ? '' : pageToken(list, { revision, key: last });
      call.reply({ header: headerOf(call.replica, revision), documents, searched, skipped, nextPageToken });
    });
  });
}

function checkText(text: string): void {
  if (text === '') throw invalidField('text', 'must not be empty');
  checkAtMost('text', text.length, 'characters', limits.searchTextLength);
  if (/[\r\n]/.test(text)) throw invalidField('text', 'must be a single line');
}

/** Returns the prefix of the full names to search. */
function prefixOf({ namespace, prefix }: SearchConfigRequest): string {
  if (namespace === '' && prefix === '') return '';
  checkNamespace(namespace);
  checkConfigPrefix(prefix);
  return `${namespace}/${prefix}`;
}
