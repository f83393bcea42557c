/** Troubleshooting steps for an unhealthy member, easiest first. */
import { useState } from 'preact/hooks';
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { traffic } from '../data/cluster.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { Command, quorate } from '../ui/command.js';
import { Section, Step } from '../ui/layout.js';
import { catchUpText, connectionText, memberName, slowDiskText, votes } from './status-text.js';
import { hostOf, portOf, successorOf } from './successor.js';

interface Props {
  readonly member: Member;
  readonly cluster: Cluster;
}

export function Advice(props: Props) {
  return (
    <Section title={`Troubleshooting ${memberName(props.member)}`} class="advice">
      <ol class="steps card">{props.member.state === 'silent' ? <Unreachable {...props} /> : <Behind {...props} />}</ol>
    </Section>
  );
}

/**
 * Returns true for a loopback address. Members on separate hosts need certificates, which `quorate invite` provides.
 */
function isLocal({ peerAddress }: Pick<Member, 'peerAddress'>): boolean {
  return /^(127\.|localhost:|\[::1\])/.test(peerAddress);
}

/** Returns the flags that start a member that is not in cluster.yml. */
function joining(member: Pick<Member, 'name' | 'clientAddress' | 'peerAddress'>, { members }: Cluster): string[] {
  if (!isLocal(member)) return ['--join-file', `${member.name}.join`];
  const others = members.filter(votes).map(({ clientAddress }) => clientAddress);
  return [
    '--name',
    member.name,
    '--join',
    others.join(','),
    '--client',
    member.clientAddress,
    '--peer',
    member.peerAddress,
  ];
}

function Unreachable({ member, cluster }: Props) {
  const start =
    isLocal(member) && !member.learner
      ? ['--name', member.name, '--settings', 'cluster.yml']
      : joining(member, cluster);
  return (
    <>
      <Step title="Check that the host is reachable">
        <p>{connectionText(member, cluster)} If the process has exited, its log says why.</p>
      </Step>
      {member.name !== '' && (
        <Step
          title={member.learner && !member.report ? 'Start the member' : 'Restart the member if its disk is intact'}
        >
          <p>It catches up automatically. On {hostOf(member.peerAddress)}, use your service manager or run:</p>
          <Command words={['quorate', 'member', ...start]} />
        </Step>
      )}
      <Replace member={member} cluster={cluster} when="the host is lost" />
    </>
  );
}

function Behind({ member, cluster }: Props) {
  const gain = useStore(traffic).at(-1)?.gains.get(member.id);
  if (member.report?.diskStalled)
    return (
      <>
        <Step title="Check its disk">
          <p>
            {member.name} recovers automatically once its disk completes writes again. Look for a frozen file system, a
            detached volume or I/O errors. On {hostOf(member.peerAddress)}:
          </p>
          <Command words={['dmesg', '--level=err,warn']} />
        </Step>
        <Replace member={member} cluster={cluster} when="the disk has failed" />
      </>
    );
  if (member.report?.steppedAside)
    return (
      <Step title="Give it more disk space or memory">
        <p>The alarm says which of the two {member.name} lacks. It then catches up and returns automatically.</p>
      </Step>
    );
  return (
    <>
      <Step title="Wait for it to catch up">
        <p>
          {catchUpText(member, gain)} Until then, reads from {member.name} wait or go to another member.
          {member.report?.recovering && ' It does not vote until it has recovered.'}
        </p>
      </Step>
      {member.report?.cpuStarved && (
        <Step title="Give it more CPU time">
          <p>{member.name} often waits for a CPU. This command shows whether the cause is its quota or its host:</p>
          <Command words={['quorate', 'doctor', '--timeout', '30s']} />
        </Step>
      )}
      <Step title="If it stays behind, check its disk">
        <p>
          {slowDiskText(member, cluster)} Another process may be writing to the disk, or the disk may be failing. On{' '}
          {hostOf(member.peerAddress)}:
        </p>
        <Command words={['iostat', '-x', '1']} />
      </Step>
      <Replace member={member} cluster={cluster} when="the disk is failing" />
    </>
  );
}

function Replace({ member, cluster, when }: Props & { when: string }) {
  const [typed, setTyped] = useState(isLocal(member) ? hostOf(member.peerAddress) : '');
  // Freeze the member list. Otherwise the suggested name of the replacement member would change as soon as the user
  // runs the first command, which adds that member.
  const [members] = useState(cluster.members);
  // Membership changes require a quorum.
  if (!cluster.hasQuorum || member.name === '') return null;
  if (member.learner)
    return (
      <Step title={`Or remove it if ${when}`}>
        <p>A learner does not vote, so the quorum is unaffected.</p>
        <Command words={quorate('cluster', 'remove', member.name)} />
      </Step>
    );
  const host = typed.trim() || 'NEW_HOST';
  const { name, client, peer } = successorOf(member, members, host);
  const addresses = ['--client', client, '--peer', peer];
  return (
    <Step title={`Or replace it if ${when}`}>
      <p>
        Run these commands, the last one on the new host. Once it has caught up, {name} becomes a voter and{' '}
        {member.name} is removed.
      </p>
      <label class="inline">
        Host for {name}{' '}
        <input
          class="mono"
          value={typed}
          placeholder="10.0.0.14"
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      {!isLocal({ peerAddress: peer }) && (
        <Command
          words={[
            'quorate',
            'invite',
            name,
            host,
            '--client-port',
            `${portOf(client)}`,
            '--peer-port',
            `${portOf(peer)}`,
          ]}
        />
      )}
      <Command words={quorate('cluster', 'replace', member.name, name, ...addresses)} />
      <Command words={['quorate', 'member', ...joining({ name, clientAddress: client, peerAddress: peer }, cluster)]} />
    </Step>
  );
}

export function LastResort({ cluster: { servedBy } }: { cluster: Cluster }) {
  const { member, dataDirectory } = useSession();
  const directory = (member === servedBy && dataDirectory) || 'DATA_DIRECTORY';
  return (
    <Section title="If the other members are permanently lost" class="advice">
      <p class="quiet">
        First make sure that they are not still running without {servedBy} behind a network partition. Then stop{' '}
        {servedBy}, save its data, and restore a new cluster from it as described in
        docs/operations/backup-and-repair.md. Writes that only the other members had are lost.
      </p>
      <Command words={['quorate', 'data', 'rescue', directory, 'rescued.snapshot']} />
    </Section>
  );
}
