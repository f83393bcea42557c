import { type ClientHttp2Session, connect } from 'node:http2';
import { limits } from '../../../base/limits.js';
import type { Check } from './check.js';
import type { Dialer } from './dialer.js';

export function openSession(check: Check, dialer: Dialer): ClientHttp2Session {
  // Not every host name fits into a URL, where "host.1" is an invalid IPv4 address, so the URL is a placeholder.
  return connect('http://instance', {
    createConnection: () => dialer.connect(check, ['h2']),
    settings: { enablePush: false, maxHeaderListSize: limits.healthHeadBytes },
  });
}
