import http from 'node:http';

export interface HttpResponse {
  readonly status: number | undefined;
  readonly type: string | undefined;
  readonly text: string;
}

interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: object | string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Stops reading a stream after this many lines. */
  readonly lines?: number;
}

const callMs = 60_000;

/** Sends one request on a new connection. Avoids fetch(), whose headers identify it as a browser. */
export function request(
  address: string,
  { method, path, body, lines, headers: given }: HttpRequest,
): Promise<HttpResponse> {
  const text = typeof body === 'object' ? JSON.stringify(body) : body;
  const [host, port] = address.split(':');
  const content =
    text === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) };
  const headers = { ...content, ...given };
  return new Promise((resolve, reject) => {
    const call = http.request({ host, port, method, path, headers, agent: false, timeout: callMs }, (response) => {
      let read = '';
      const done = () => resolve({ status: response.statusCode, type: response.headers['content-type'], text: read });
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        read += chunk;
        if (lines === undefined || read.split('\n').length <= lines) return;
        done();
        call.destroy();
      });
      response.on('end', done);
      response.on('error', done);
    });
    call.on('timeout', () => call.destroy(new Error(`no response to ${method} ${path} within ${callMs} ms`)));
    call.on('error', reject);
    call.end(text);
  });
}
