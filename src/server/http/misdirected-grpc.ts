/** Explains to a gRPC caller that arrived over HTTP/1.1 why it is not served, in the form that it can show. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import { UNIMPLEMENTED } from '../../net/grpc/status.js';
import { sendJson, sendText } from './responses.js';

const nativeMethod = /^\/quorate\.v1\.\w+\/\w+$/;

/** Returns false, and sends nothing, if the request is not meant as an RPC. */
export function rejectMisdirectedGrpc(request: IncomingMessage, path: string, response: ServerResponse): boolean {
  const { headers, socket } = request;
  const type = headers['content-type']?.toLowerCase() ?? '';
  const cure =
    socket instanceof TLSSocket
      ? 'which a member chooses if a TLS client offers both: offer only h2 in ALPN, or make the proxy pass TCP through'
      : 'so use HTTP/2 with prior knowledge (h2c), or make the proxy pass TCP through';
  const message = `gRPC needs HTTP/2, but this connection uses HTTP/1.1, ${cure}. gRPC-Web and Connect are not supported`;
  if (type.startsWith('application/grpc')) {
    // A Trailers-Only response, which a proxy passes on to its gRPC client. With another status, clients drop the message.
    const contentType = type.startsWith('application/grpc-web') ? 'application/grpc-web' : 'application/grpc';
    const head = { 'content-type': contentType, 'grpc-status': UNIMPLEMENTED, 'grpc-message': message };
    response.writeHead(200, { ...head, 'content-length': 0 }).end();
  } else if ('connect-protocol-version' in headers || type.startsWith('application/connect+'))
    sendJson(response, 501, JSON.stringify({ code: 'unimplemented', message }));
  else if (nativeMethod.test(path)) sendText(response, 404, `${message}\n`);
  else return false;
  return true;
}
