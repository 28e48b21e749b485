import assert from 'node:assert/strict'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { test } from 'node:test'
import { Fault, isFault } from '../fault.ts'
import { silentLog } from './log.ts'
import { expandWildcards, listenOnAll } from './wildcard-listeners.ts'

test('wildcards stand for the addresses of the machine', () => {
  assert.deepEqual(expandWildcards(['192.0.2.1', '2001:db8::1']), ['192.0.2.1', '2001:db8::1'])
  const all = expandWildcards(['0.0.0.0', '127.0.0.1'])
  assert.equal(all.filter(address => address === '127.0.0.1').length, 1)
  assert.ok(all.every(address => !address.includes(':')))
})

test('each address has a listener, and after a failure none is left open', async () => {
  const open: string[] = []
  const listener = (address: string): AsyncDisposable => {
    open.push(address)
    return { [Symbol.asyncDispose]: async () => void open.splice(open.indexOf(address), 1) }
  }
  const listeners = await listenOnAll(['127.0.0.1', '127.0.0.2'], async a => listener(a), silentLog)
  assert.deepEqual(open, ['127.0.0.1', '127.0.0.2'])
  await listeners[Symbol.asyncDispose]()
  assert.deepEqual(open, [])
  const failing = listenOnAll(
    ['127.0.0.1', '127.0.0.2'],
    async address => {
      if (address === '127.0.0.2') throw new Fault('net/port-taken', address)
      return listener(address)
    },
    silentLog,
  )
  await assert.rejects(failing, error => isFault(error, 'net/port-taken'))
  assert.deepEqual(open, [])
})

test('a new address that cannot be used does not keep the later ones closed', async t => {
  const present = ['127.0.0.1']
  const interfaces = t.mock.method(os, 'networkInterfaces', () => ({
    lo: present.map(address => ({ address, family: 'IPv4' })),
  }))
  syncBuiltinESMExports()
  t.after(() => {
    interfaces.mock.restore()
    syncBuiltinESMExports()
  })
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const last = Promise.withResolvers<void>()
  const open = async (address: string): Promise<AsyncDisposable> => {
    if (address === '127.0.0.2') throw new Fault('net/port-taken', address)
    if (address === '127.0.0.3') last.resolve()
    return new AsyncDisposableStack()
  }
  await using _ = await listenOnAll(['0.0.0.0'], open, silentLog)
  present.push('127.0.0.2', '127.0.0.3')
  t.mock.timers.tick(30_000)
  await last.promise
})
