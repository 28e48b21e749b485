// Checks the test bed itself with two plain processes: delay, rate, loss and partitions.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { testbedRtts } from '../bed/matrix.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { ran, until } from '../harness/processes.ts'

const echo = join(import.meta.dirname, '..', 'bed', 'echo.ts')
const { rtts } = testbedRtts(4)

interface PingResult {
  readonly udpMs: number | null
  readonly tcpMs: number | null
  readonly lostShare: number
}

describe('the test bed', { skip: testbedMissing() }, () => {
  let testMachines: Testbed
  let server: ChildProcess

  const request = async (from: number, count: number): Promise<PingResult> => {
    const [program, ...words] = [
      ...testMachines.inside(from),
      process.execPath,
      echo,
      'ask',
      testMachines.address(1),
      `${count}`,
    ]
    const { stdout, stderr } = await ran(program!, words)
    assert.equal(stderr, '')
    return JSON.parse(stdout) as PingResult
  }

  before(async () => {
    testMachines = await openTestbed(rtts)
    const [program, ...words] = [
      ...testMachines.inside(1),
      process.execPath,
      echo,
      'serve',
      testMachines.address(1),
    ]
    server = spawn(program!, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    await once(server.stdout!, 'data')
  })
  after(() => testMachines?.close())

  test('UDP and TCP take the round trip of the matrix', async () => {
    const check = async (machine: number): Promise<void> => {
      const wantedMs = rtts[0]![machine - 1]!
      const seenMs: number[] = []
      // A busy machine adds time, so the best attempt counts.
      await until(`a round trip of ${wantedMs} ms to machine ${machine}`, 120_000, async () => {
        const { udpMs, tcpMs, lostShare } = await request(machine, 40)
        if (udpMs === null || tcpMs === null || lostShare > 0) return undefined
        seenMs.push(udpMs, tcpMs)
        return Math.max(udpMs, tcpMs) < wantedMs + 15 || undefined
      })
      assert.ok(Math.min(...seenMs) >= wantedMs - 0.1, `${seenMs}, not ${wantedMs}`)
    }
    await Promise.all([2, 3, 4].map(check))
  })

  test('no packet passes between the groups of a partition until it is healed', async () => {
    await testMachines.partition([[1, 2]])
    const reached = (machine: number): Promise<true> =>
      until(`machine ${machine} is reached`, 120_000, async () => {
        return (await request(machine, 20)).lostShare === 0 || undefined
      })
    const [, far] = await Promise.all([reached(2), request(3, 20)])
    assert.deepEqual(far, { udpMs: null, tcpMs: null, lostShare: 1 })
    await testMachines.heal()
    await reached(3)
  })

  test('the loss is what the test asked for', async () => {
    await testMachines.lose(0.1)
    // Both directions: 1 - .9² = .19, with a standard deviation of √(.19 · .81 / 2000) = .009. On a busy machine, some
    // answers come too late.
    await until('a fifth is lost', 120_000, async () => {
      const { lostShare } = await request(2, 2000)
      return Math.abs(lostShare - 0.19) < 0.045 || undefined
    })
    await testMachines.lose(0)
  })

  test('an access link adds its delay, limits the rate, bounds its queue and loses packets', async () => {
    const link = { rttMs: 50, downMbps: 100, upMbps: 100, queueMs: 250, lossShare: 0 }
    // A message of 128 bytes takes 102 ms at this rate, so the fourth one would wait too long.
    await testMachines.shape(2, { ...link, upMbps: 0.01 }, 1)
    await testMachines.shape(3, { ...link, lossShare: 0.1 }, 1)
    const [rttMs] = await Promise.all([
      until('three of four messages pass', 120_000, async () => {
        const { udpMs, lostShare } = await request(2, 4)
        return lostShare === 0.25 ? udpMs! : undefined
      }),
      until('a fifth is lost', 120_000, async () => {
        return Math.abs((await request(3, 2000)).lostShare - 0.19) < 0.045 || undefined
      }),
    ])
    assert.ok(rttMs >= rtts[0]![1]! + 50 + 102, `${rttMs} ms`)
  })

  test('processes on the machines end with the bed', async () => {
    const ended = once(server, 'exit')
    await testMachines.close()
    assert.deepEqual(await ended, [null, 'SIGKILL'])
    assert.doesNotMatch((await ran('ip', ['netns'])).stdout, new RegExp(testMachines.inside(1).at(-1)!))
  })
})

describe('a test bed with chosen addresses', { skip: testbedMissing() }, () => {
  test('a machine is reached at each of its addresses, with the delay of the matrix', async () => {
    await using stack = new AsyncDisposableStack()
    const chosen = [['192.0.2.10', '198.51.100.10'], ['203.0.113.10']]
    const twoRtts = testbedRtts(2).rtts
    const bed = stack.adopt(await openTestbed(twoRtts, chosen), opened => opened.close())
    assert.equal(bed.address(1), '192.0.2.10')
    for (const address of chosen[0]!) {
      const server = spawn('env', [...bed.inside(1), process.execPath, echo, 'serve', address])
      await once(server.stdout, 'data')
      const udpMs = await until(`${address} answers`, 120_000, async () => {
        const { stdout } = await ran('env', [...bed.inside(2), process.execPath, echo, 'ask', address, '4'])
        return (JSON.parse(stdout) as PingResult).udpMs ?? undefined
      })
      assert.ok(udpMs >= twoRtts[0]![1]! - 0.1, `${udpMs} ms`)
    }
  })
})
