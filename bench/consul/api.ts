/** A client for Consul's API, with one keep-alive connection per request in flight. */
import { Agent, request } from 'node:http';

export interface ApiResponse {
  readonly status: number;
  readonly index: number;
  readonly text: string;
}

export class Api {
  private readonly agent = new Agent({ keepAlive: true, maxSockets: Number.POSITIVE_INFINITY });

  /** @param address host:port */
  constructor(readonly address: string) {}

  ask(method: 'GET' | 'PUT', path: string, body = ''): Promise<ApiResponse> {
    return new Promise((resolve, reject) => {
      const headers = { 'content-length': Buffer.byteLength(body) };
      const asked = request(`http://${this.address}/v1/${path}`, { method, headers, agent: this.agent }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, index: Number(response.headers['x-consul-index'] ?? 0), text }),
        );
      });
      asked.on('error', reject);
      asked.end(body);
    });
  }

  async put(path: string, body: object | string = ''): Promise<void> {
    const { status, text } = await this.ask('PUT', path, typeof body === 'string' ? body : JSON.stringify(body));
    if (status !== 200) throw new Error(`${path}: ${status} ${text}`);
  }

  close(): void {
    this.agent.destroy();
  }
}
