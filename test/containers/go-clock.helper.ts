/**
 * Moves the clocks of a running OpenBao on x86-64. libfaketime cannot, because Go does not use the C library. Go calls
 * the kernel's clock through a pointer, so this points it at a few instructions that add an offset.
 */
import { execFileSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import type { Host } from './hosts.helper.ts'

/** mov eax, SYS_clock_gettime; syscall; add qword [rsi], seconds; ret */
const codeFor = (seconds: number): Buffer =>
  Buffer.concat([
    Buffer.from('b8e40000000f05488106', 'hex'),
    Buffer.from(Int32Array.of(seconds).buffer),
    Buffer.of(0xc3),
  ])

let pointer: bigint | undefined

/** Lasts until the process ends. Does nothing on a host without OpenBao. */
export function shiftOpenBao({ container }: Host, seconds: number): void {
  const processes = execFileSync('docker', ['top', container, '-o', 'pid,args'], { encoding: 'utf8' })
  const pid = /^(\d+) +bao server -config=server.hcl$/m.exec(processes)?.[1]
  if (pid === undefined) return
  const symbol = `nm /proc/${pid}/exe | grep ' runtime.vdsoClockgettimeSym$' | cut -d' ' -f1`
  pointer ??= BigInt(`0x${execFileSync('sh', ['-c', symbol], { encoding: 'utf8' }).trim()}`)
  // The end of the vDSO is executable, and unused.
  const unused = BigInt(`0x${/-(\w+) .*\[vdso\]/.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'))[1]}`) - 16n
  const memory = openSync(`/proc/${pid}/mem`, 'r+')
  writeSync(memory, codeFor(seconds), { position: Number(unused) })
  writeSync(memory, Buffer.from(BigUint64Array.of(unused).buffer), { position: Number(pointer) })
  closeSync(memory)
}
