import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemCallFilter } from './system-call-filter.ts'

const [allowed, notPermitted, notImplemented, noFamily] = [0x7fff0000, 0x50001, 0x50026, 0x50061]
const thread = 0x10f00

/** Runs the program as the kernel does (networking/filter.rst of its documentation). */
function verdict(program: Uint8Array, call: number, argument: number, processor: number): number {
  const view = new DataView(program.buffer, program.byteOffset, program.length)
  const words = new Map([
    [0, call],
    [4, processor],
    [16, argument],
  ])
  let loaded = 0
  for (let i = 0; ; i++) {
    const [operation, value] = [view.getUint16(8 * i, true), view.getUint32(8 * i + 4, true)]
    if (operation === 0x06) return value
    if (operation === 0x20) loaded = words.get(value)!
    else {
      const isTrue = { 21: loaded === value, 53: loaded >= value, 69: (loaded & value) !== 0 }[operation]
      i += view.getUint8(8 * i + (isTrue ? 2 : 3))
    }
  }
}

test('a function may read and start threads, but no processes, network sockets or calls of administrators', () => {
  const [x64, arm64] = [0xc000003e, 0xc00000b7]
  const rows: readonly (readonly ['x64' | 'arm64', number, number, number, number])[] = [
    ['x64', x64, 0, 0, allowed], // read
    ['x64', x64, 56, thread, allowed],
    ['x64', x64, 56, 17, notPermitted], // fork of the C library
    ['x64', x64, 435, 0, notImplemented],
    ['x64', x64, 41, 1, allowed], // a Unix socket
    ['x64', x64, 41, 2, noFamily],
    ['x64', x64, 101, 0, notPermitted], // ptrace
    ['x64', x64, 165, 0, notPermitted], // mount
    ['x64', x64, 272, 0, notPermitted], // unshare
    ['x64', x64, 308, 0, notPermitted], // setns
    ['x64', x64, 321, 0, notPermitted], // bpf
    ['x64', x64, 425, 0, notPermitted], // io_uring_setup
    ['x64', x64, 0x40000000, 0, notPermitted],
    ['x64', 0x40000003, 0, 0, notPermitted], // calls of 32-bit programs
    ['arm64', arm64, 63, 0, allowed], // read
    ['arm64', arm64, 220, thread, allowed],
    ['arm64', arm64, 220, 17, notPermitted],
    ['arm64', arm64, 198, 10, noFamily],
    ['arm64', arm64, 117, 0, notPermitted], // ptrace
    ['arm64', arm64, 40, 0, notPermitted], // mount
  ]
  for (const [name, processor, call, argument, expected] of rows) {
    const found = verdict(systemCallFilter(name)!, call, argument, processor)
    assert.equal(found, expected, `${name}: call ${call} with ${argument}`)
  }
  assert.equal(systemCallFilter('mips'), undefined)
})
