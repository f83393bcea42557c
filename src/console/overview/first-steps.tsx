import { Command, quorate } from '../ui/command.js';
import { Section, Step } from '../ui/layout.js';

export function FirstSteps() {
  return (
    <Section title="First steps">
      <ol class="steps card">
        <Step title="Publish a document">
          <p>Applications that watch it receive every change immediately.</p>
          <Command words={quorate('config', 'put', 'prod/greeting', 'hello', '--comment', 'first version')} />
        </Step>
        <Step title="Register a service">
          <p>
            This registers the service <code>web</code> on port 80. Press Ctrl-C to deregister it.
          </p>
          <Command words={quorate('service', 'register', 'prod/web', '127.0.0.1:80', '--id', 'w1')} />
        </Step>
        <Step title="Store a key">
          <p>
            It appears under <a href="/keys">Keys</a>. Your etcd and Consul clients can read it at{' '}
            <code>{location.origin}</code>. To migrate their keys, see <code>quorate import --help</code>.
          </p>
          <Command words={quorate('kv', 'put', 'apps/greeting', 'hello')} />
        </Step>
      </ol>
    </Section>
  );
}
