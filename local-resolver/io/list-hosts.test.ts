import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIpv4 } from '../../base/ip-address.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import type { Name } from '../../resolver/wire/name.ts'
import { localResolution } from '../recursive/responder.ts'
import { resolveListHost } from './list-hosts.ts'

function recursorWith(...addresses: string[]) {
  const data = addresses.map(text => ({ kind: 'address', bytes: parseIpv4(text)! }) as const)
  return {
    async resolve(name: Name, type: number) {
      const answers = type === types.A ? [{ name, type, ttlS: 60, data, signatures: [] }] : []
      return localResolution(rcodes.NOERROR, answers, { ttlS: 60, source: '' })
    },
  }
}

const unknown = (): Promise<string[]> => Promise.reject(new Error('ENOTFOUND'))

test('the host of a list is found although the system gets a blocked answer', async () => {
  const find = (askSystem: typeof unknown) =>
    resolveListHost('lists.example', recursorWith('192.0.2.1'), askSystem)
  assert.deepEqual(await find(async () => ['192.168.1.9']), ['192.168.1.9'])
  assert.deepEqual(await find(async () => ['::', '0.0.0.0']), ['192.0.2.1'])
  assert.deepEqual(await find(unknown), ['192.0.2.1'])
})

test('a host without a usable address is named in the error', async () => {
  await assert.rejects(resolveListHost('a.example', recursorWith(), unknown), /no address .* a.example/)
  await assert.rejects(resolveListHost('a.example', recursorWith('0.0.0.0'), unknown), /blocks a.example/)
  await assert.rejects(resolveListHost('nas.local', recursorWith('192.0.2.1'), unknown), /no address/)
})
