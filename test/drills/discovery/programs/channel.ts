import { Client, credentials } from '@grpc/grpc-js';
import type { Send } from './consume.js';

export async function dial(target: string): Promise<Send> {
  const client = new Client(target, credentials.createInsecure());
  // The first channel loads code, which can outlast a deadline on a busy host.
  await new Promise((ready) => client.waitForReady(Infinity, ready));
  return () =>
    new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + 20_000 };
      client.makeUnaryRequest(
        '/drill.Web/Hello',
        (text) => Buffer.from(text),
        String,
        'hello',
        options,
        (error, response) => (error ? reject(error) : resolve(String(response))),
      );
    });
}
