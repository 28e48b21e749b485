// The faults that an operator of three edges meets in an open network. Each event causes one, asserts what the edges
// must do about it, and ends it. Plain kills and partitions are left to the soak test.

import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { callEdge } from '../../../base/io/edge-client.ts'
import { createRpc } from '../../../registry-contract/io/json-rpc.ts'
import { publisherApi } from '../../../services/publish/api/publisher.ts'
import { breakRoute } from '../../bed/link-faults.ts'
import { until } from '../../harness/processes.ts'
import { resolveAt } from '../../harness/visitor.ts'
import { edgeMachines, spareMachine } from './lab.ts'
import { request, siteFiles } from './steady-visitors.ts'
import { deadlineMs, host, publishFiles, succeeds, type Trial } from './trial.ts'

const hourMs = 3_600_000
/** An edge that earlier events have killed several times stays out of DNS for up to this time. */
const returnMsMax = 255_000

async function untilNames(
  { lab }: Trial,
  machine: number,
  name: string,
  named: readonly number[],
): Promise<void> {
  const wanted = named.map(lab.bed.address).sort()
  await until(`edge ${machine} names the edges ${named} for ${name}`, deadlineMs + returnMsMax, async () => {
    assert.deepEqual((await resolveAt(lab.bed.address(machine), name)).addresses.sort(), wanted)
    return true
  })
}

function untilAnswers({ lab }: Trial, machine: number, url: string, status: number) {
  const { hostname, pathname, search } = new URL(url)
  return until(`edge ${machine} answers ${url} with ${status}`, deadlineMs, async () => {
    const answer = await request(lab.bed.address(machine), hostname, pathname + search)
    assert.equal(answer?.status, status)
    return answer
  })
}

async function whilePartitioned(trial: Trial, action: () => Promise<void>): Promise<void> {
  await trial.lab.bed.partition([[1], [2, 3]])
  try {
    await action()
    await trial.last(20)
  } finally {
    await trial.lab.bed.heal()
  }
}

async function whileChainIsAway({ lab }: Trial, action: () => Promise<void>): Promise<void> {
  process.kill(lab.chainPid, 'SIGSTOP')
  await action().finally(() => process.kill(lab.chainPid, 'SIGCONT'))
}

async function wrongClock(trial: Trial, shiftMs: number, cause: RegExp, restarts = false): Promise<void> {
  const { lab } = trial
  await trial.write(1)
  if (restarts) await lab.kill(1)
  await lab.shiftClock(1, shiftMs)
  if (restarts) await lab.start(1)
  await trial.untilNamed(1, 'clock', cause)
  await assert.rejects(trial.redis(1, 'SET', 'key0', 'lost'), /clock/)
  await untilNames(trial, 2, host, [2, 3])
  succeeds(await trial.publish())
  const during = await trial.write(2)
  await trial.last(20)
  await lab.shiftClock(1, 0)
  await lab.untilHealthy()
  await trial.untilRead(edgeMachines, during)
  await trial.write(1)
  await trial.untilRead(edgeMachines, await trial.write(3))
}

/** Kills an edge, changes its files, and expects it to get sites and values back from the others. */
async function restartAfter(trial: Trial, change: (path: string) => Promise<void>): Promise<void> {
  const value = await trial.write(2)
  await trial.lab.kill(3)
  const { folder } = trial.lab.member(3)
  const backup = ['identity.pem', 'operator.json']
  for (const name of await readdir(folder)) if (!backup.includes(name)) await change(join(folder, name))
  await trial.lab.start(3)
  await trial.untilStored([3])
  await trial.untilRead([3], value)
}

export const events: Readonly<Record<string, (trial: Trial) => Promise<void>>> = {
  async 'the leader of the store is cut off, and the next one is killed'(trial) {
    const { lab } = trial
    await trial.write(1)
    const first = await trial.leader()
    const others = edgeMachines.filter(machine => machine !== first)
    await lab.bed.partition([[first], others])
    const value = await trial.write(others[0]!)
    await assert.rejects(trial.redis(first, 'GET', 'key0'), /CLUSTERDOWN/).finally(() => lab.bed.heal())
    await trial.untilRead([first], value)
    const second = await trial.leader()
    const killedAt = performance.now()
    await lab.kill(second)
    await until('writes resume', deadlineMs, () => trial.redis(first, 'INCR', 'kills'))
    console.error(
      `writes resumed ${(performance.now() - killedAt).toFixed()} ms after the death of the leader`,
    )
    await trial.untilRead([first], value)
    await lab.start(second)
  },

  async 'the route between the leader of the store and another edge breaks'(trial) {
    const { lab } = trial
    await trial.write(1)
    const leader = await trial.leader()
    const far = edgeMachines.find(machine => machine !== leader)!
    const [a, b] = [leader, far].map(lab.bed.address).sort()
    const mend = breakRoute(lab.bed, leader, far)
    try {
      await trial.untilRead(edgeMachines, await trial.write(far))
      await trial.untilNamed(
        far,
        'route',
        new RegExp(`the route between ${a} and ${b} is broken`),
        'inxt_warning',
      )
      succeeds(await trial.publish())
      await trial.untilStored(edgeMachines)
      await trial.last(20)
    } finally {
      mend()
    }
    await until('the direct route is used again', deadlineMs, async () => {
      const statuses = await Promise.all(edgeMachines.map(machine => lab.status(machine)))
      return statuses.every(({ problems }) => !problems?.some(({ kind }) => kind === 'route')) || undefined
    })
    await trial.untilRead(edgeMachines, await trial.write(far))
  },

  'chain away for two minutes': trial => whileChainIsAway(trial, () => trial.last(120)),

  async 'all edges killed and started while the chain is away'(trial) {
    const value = await trial.write(1)
    await whileChainIsAway(trial, async () => {
      await Promise.all(edgeMachines.map(machine => trial.lab.kill(machine)))
      await Promise.all(edgeMachines.map(machine => trial.lab.start(machine)))
      await trial.untilRead(edgeMachines, value)
      await trial.last(15)
    })
  },

  async 'a reorganisation of 5 blocks removes a publication'(trial) {
    const { lab, readers } = trial
    const rpc = createRpc({ url: lab.plan.rpc })
    const [snapshot, before] = [await rpc.call('evm_snapshot', []), readers.newest]
    succeeds(await trial.publish())
    await rpc.call('anvil_mine', [4])
    await trial.last(10)
    readers.newest = before
    await rpc.call('evm_revert', [snapshot])
    await rpc.call('anvil_mine', [6]).finally(() => rpc.close())
    await until('all edges return to the earlier version', deadlineMs, async () => {
      const answers = await Promise.all(edgeMachines.map(one => request(lab.bed.address(one), host, '/')))
      return answers.every(answer => answer?.body === siteFiles(before)['index.html']) || undefined
    })
    await trial.last(10)
  },

  'partition, publication on the side of two': trial =>
    whilePartitioned(trial, async () => {
      await untilNames(trial, 2, host, [2, 3])
      trial.readers.mayLackVersion = true
      succeeds(await trial.publish([], 2))
      await trial.untilNamed(1, 'stale', /no edge delivers the current version of steady/)
      const answer = await untilAnswers(trial, 1, `http://${host}/`, 502)
      assert.equal(answer.headers['x-inxt-error'], 'content/missing')
    }),

  'partition, publication on the side of one': trial =>
    whilePartitioned(trial, async () => {
      const { code, text } = await trial.publish([], 1)
      assert.notEqual(code, 0)
      assert.match(text, /only 1 of 2 edges/)
      trial.readers.mayLackVersion = true
      succeeds(await trial.publish(['--copies', '1'], 1))
      await trial.untilNamed(2, 'stale', /no edge delivers/)
      const cause = RegExp(`DNS does not list ${trial.lab.bed.address(1)}: .*(gossip|cannot reach)`)
      await until(
        '`inxt doctor` names the edge that is cut off',
        deadlineMs,
        async () => cause.exec((await trial.lab.doctorFromOutside()).text) ?? undefined,
      )
    }),

  'partition, publication by somebody who reaches both sides': trial =>
    whilePartitioned(trial, async () => void succeeds(await trial.publish())),

  async 'partition, a plain site becomes encrypted'(trial) {
    const files = { 'index.html': 'private\n' }
    succeeds(await publishFiles(trial.lab, 'diary', files))
    await untilAnswers(trial, 1, 'http://diary.inxt/', 200)
    await whilePartitioned(trial, async () => {
      succeeds(await publishFiles(trial.lab, 'diary', files, ['--encrypt'], 2))
      await untilNames(trial, 1, host, [1])
      const answer = await request(trial.lab.bed.address(1), 'diary.inxt', '/').catch(() => undefined)
      assert.notEqual(answer?.body, files['index.html'])
      await untilNames(trial, 1, 'diary.inxt', [])
    })
  },

  async 'one disk full, also a restart on it'(trial) {
    const { lab } = trial
    await trial.write(1)
    const filler = lab.fillDisk(1)
    await trial.write(2)
    await trial.untilNamed(1, 'disk', /the disk of \S+ is full/)
    await trial.untilRead(edgeMachines, await trial.write(1))
    succeeds(await trial.publish())
    await trial.last(15)
    await lab.kill(1)
    await lab.start(1)
    const value = await trial.write(3)
    await trial.last(15)
    await rm(filler)
    await lab.untilHealthy()
    await trial.untilRead(edgeMachines, value)
  },

  'data folder lost, identity and wallet restored': trial =>
    restartAfter(trial, path => rm(path, { recursive: true })),

  'one clock an hour ahead': trial => wrongClock(trial, hourMs, /the clock is 3[56]\d\d s ahead/),
  'one clock an hour behind': trial => wrongClock(trial, -hourMs, /the clock is 3[56]\d\d s behind/),
  'an edge starts with its clock an hour ahead': trial => wrongClock(trial, hourMs, /s ahead/, true),

  'SQLite files, lists and checkpoint damaged': trial =>
    restartAfter(trial, async path => {
      if (/(\.sqlite(-wal)?|\.bin|(sites|versions)\.json)$/.test(path))
        await writeFile(path, 'damaged'.repeat(1000))
    }),

  async 'a twin is started from a snapshot'(trial) {
    trial.lab.copyToSpare(1)
    await assert.rejects(trial.lab.start(spareMachine), /is running at/)
    await trial.last(10)
    await untilNames(trial, 2, host, edgeMachines)
  },

  async 'a twin that reaches only the chain'(trial) {
    const { lab } = trial
    lab.copyToSpare(1)
    await lab.bed.partition([[spareMachine]])
    await lab.start(spareMachine)
    assert.match(await lab.log(spareMachine), /takes over the entry/)
    await trial.untilNamed(1, 'twin', /another server with the identity of this edge/)
    await lab.kill(spareMachine)
    await lab.bed.heal()
  },

  async 'an operator denies a site and a file'(trial) {
    const { lab } = trial
    const files = { 'index.html': 'allowed\n', 'bad.txt': 'bad\n'.repeat(90_000) }
    const rootOf = async (name: string): Promise<string> =>
      JSON.parse(succeeds(await publishFiles(lab, name, { ...files, 'name.txt': name }, ['--json']))).root
    const [root] = [await rootOf('whole'), await rootOf('partly')]
    const file = await untilAnswers(trial, 1, 'http://partly.inxt/bad.txt', 200)
    const [cid] = /baf\w+/.exec(file.headers.etag!)!
    await untilAnswers(trial, 1, 'http://whole.inxt/', 200)
    await writeFile(lab.file('1.deny'), `whole\n/ipfs/${cid}\n`)
    await untilAnswers(trial, 1, 'http://whole.inxt/', 451)
    await untilAnswers(trial, 1, 'http://partly.inxt/bad.txt', 451)
    await untilAnswers(trial, 1, `http://${lab.bed.address(1)}/ipfs/${cid}?format=raw`, 451)
    await untilAnswers(trial, 1, 'http://partly.inxt/', 200)
    for (const name of ['whole.inxt', 'partly.inxt']) {
      for (const machine of edgeMachines) await untilNames(trial, machine, name, [2, 3])
      await untilAnswers(trial, 2, `http://${name}/bad.txt`, 200)
    }
    const secondChunk = 360_000 - 256 * 1024
    await until('the blocks are deleted', deadlineMs, async () => {
      const stored = await readdir(join(lab.member(1).folder, 'blocks'), {
        recursive: true,
        withFileTypes: true,
      })
      assert.ok(!stored.some(({ name }) => name === root || name === cid))
      assert.ok(!stored.some(one => statSync(join(one.parentPath, one.name)).size === secondChunk))
      return true
    })
    const body = { at: 0, isPreview: false, versions: [{ root }], signature: `0x${'11'.repeat(65)}` }
    const edge = { address: lab.bed.address(1), httpPort: 80 }
    const noted = callEdge(edge, publisherApi.keepVersions, { params: { name: 'whole' }, body })
    await assert.rejects(noted, { code: 'content/denied' })
    succeeds(await publishFiles(lab, 'whole', { 'index.html': 'new\n' }))
    await untilAnswers(trial, 1, 'http://whole.inxt/', 451)
    await trial.last(20)
    assert.equal((await lab.status(1)).isExcluded, false)
    // An empty file looks cut off, and would be loaded only after 30 s.
    await writeFile(lab.file('1.deny'), '\n')
    await untilAnswers(trial, 1, 'http://partly.inxt/bad.txt', 200)
    await untilNames(trial, 2, 'whole.inxt', edgeMachines)
  },

  async 'SIGTERM, and a new address'(trial) {
    const { lab } = trial
    for (const [from, to] of [
      [3, spareMachine],
      [spareMachine, 3],
    ] as const) {
      await lab.kill(from, 'SIGTERM')
      if (to === spareMachine) lab.copyToSpare(from)
      await lab.start(to)
      await lab.untilHealthy()
      await trial.last(15)
    }
  },
}
