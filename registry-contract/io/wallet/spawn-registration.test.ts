import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { test } from 'node:test'
import { type EdgeRegistration, registerInProcess } from './spawn-registration.ts'

const nobody = `0x${'11'.repeat(20)}`
const contract = { address: nobody, block: 0 }
const sign = (): Uint8Array => new Uint8Array(64)
const registration = {
  url: 'http://127.0.0.1:1',
  chainId: 31_337,
  key: { privateKey: `0x${'22'.repeat(32)}` },
  addresses: { contracts: { EdgeRegistry: contract, InxtToken: contract } },
  place: { peerKey: `0x${'33'.repeat(32)}`, address: '127.0.0.1', dnsPort: 1, httpPort: 1, overlayPort: 1 },
  stake: 5n,
} as unknown as EdgeRegistration

test('an error of the child process is thrown as the same Fault', async () => {
  await assert.rejects(registerInProcess(registration, sign), { name: 'Fault', code: 'chain/unreachable' })
})

test('a bug in the child process is thrown as an error', async () => {
  const key = { privateKey: 'no key' }
  await assert.rejects(
    registerInProcess({ ...registration, key }, sign),
    /registering the edge ended with code 1/,
  )
})

test('a killed child process gives a Fault that the edge retries', async () => {
  const kill = (message: unknown): void => {
    const child = (message as { process: ChildProcess }).process
    child.once('spawn', () => child.kill('SIGKILL'))
  }
  subscribe('child_process', kill)
  const registering = registerInProcess(registration, sign)
  unsubscribe('child_process', kill)
  await assert.rejects(registering, { code: 'chain/unreachable', message: /killed by SIG/ })
})
