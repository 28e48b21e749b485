import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { EdgeProcesses } from './edge-processes.ts'
import type { RunningEdge } from './edges.ts'

const plan = { number: 1, address: '127.0.1.1', folder: '', configFile: '', logFile: '' }

/** `whenReady` decides when and how each launch ends. */
function open(whenReady: (signal: AbortSignal) => Promise<unknown> = async () => {}) {
  const alive = new Set<number>()
  let launches = 0
  const processes = new EdgeProcesses([plan], async (_, signal): Promise<RunningEdge> => {
    const pid = ++launches
    await whenReady(signal)
    alive.add(pid)
    const { promise: ended, resolve } = Promise.withResolvers<string>()
    const end = async (): Promise<void> => {
      alive.delete(pid)
      resolve('SIGKILL')
      await ended
    }
    return { plan, pid, ended, stop: end, kill: end, send() {}, onAttestation() {} }
  })
  return { processes, alive }
}

test('repeated requests kill and start an edge once', async () => {
  const { processes, alive } = open()
  await Promise.all([processes.start(1), processes.start(1)])
  await processes.start(1)
  assert.deepEqual([...alive], [1])
  await Promise.all([processes.kill(1), processes.kill(1)])
  assert.equal(processes.stateOf(1), 'stopped')
  await Promise.all([processes.start(1), processes.kill(1), processes.start(1)])
  assert.deepEqual([[...alive], processes.pidOf(1), processes.stateOf(1)], [[2], 2, 'running'])
  await assert.rejects(processes.kill(2), { code: 'input/invalid' })
})

test('a failed start can be repeated', async () => {
  const errors = [new Error('the port is taken')]
  const { processes } = open(async () => errors.length > 0 && Promise.reject(errors.pop()))
  await assert.rejects(processes.start(1), /is taken/)
  assert.equal(processes.stateOf(1), 'stopped')
  await processes.start(1)
  assert.equal(processes.stateOf(1), 'running')
})

test('the end stops an edge that becomes ready meanwhile, and allows no further start', async () => {
  const { processes, alive } = open(async signal => signal.aborted || once(signal, 'abort'))
  const starting = processes.start(1)
  await processes[Symbol.asyncDispose]()
  await starting
  await processes.start(1)
  assert.deepEqual([...alive], [])
})
