/** Judges a running member's memory. */
import type { MemberStatus } from '../../client/index.js';
import { counted, size } from '../../terminal/output/table.js';
import { checkMemory, type Finding, finding } from './findings.js';

const advice = 'give its host or container more memory';

type Status = Pick<MemberStatus, 'name' | 'memory' | 'memoryBytes' | 'memoryLimitBytes'>;

export function checkMemberMemory({ name, memory, memoryBytes, memoryLimitBytes }: Status): Finding[] {
  const findings: Finding[] = [];
  if (memory?.unreclaimableBytes)
    findings.push(checkMemory(name, 'the process uses', memory.unreclaimableBytes, memory.limitBytes, advice));
  else if (memoryLimitBytes > 0) findings.push(checkResidentSize(name, memoryBytes, memoryLimitBytes));
  if (memory?.recentRejections)
    findings.push(
      finding(
        'memory',
        name,
        'warning',
        `rejected ${counted(memory.recentRejections, 'request')} in the last minute, because ${size(memory.limitBytes)} leaves little room for buffers and validation`,
        `${advice}, or send smaller requests, and fewer at a time`,
      ),
    );
  return findings;
}

/** The resident size is only an upper bound, so it can show that a member has enough memory, but not that it lacks any. */
function checkResidentSize(name: string, bytes: number, limitBytes: number): Finding {
  const checked = checkMemory(name, 'the process and its mapped files use', bytes, limitBytes, advice);
  if (checked.state === 'ok') return checked;
  return {
    ...checked,
    state: 'warning',
    advice: `the kernel can reclaim mapped files, but this member does not report their size: if the rest is close to the limit, ${advice}`,
  };
}
