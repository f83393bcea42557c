import { get, type OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';

/** Returns the body of a 200 response, and rejects otherwise. Unlike fetch(), it can set the Host header. */
export function httpGet(url: string, headers: OutgoingHttpHeaders = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get(url, { headers, timeout: 30_000 }, (response) => {
      const { statusCode } = response;
      text(response).then(
        (body) => (statusCode === 200 ? resolve(body) : reject(new Error(`HTTP ${statusCode}`))),
        reject,
      );
    });
    request.on('error', reject).on('timeout', () => request.destroy(new Error('timed out')));
  });
}
