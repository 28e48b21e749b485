// The part of the hosting runtime that carries out the operations on containers (container-operations.ts).

import { once } from 'node:events'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import { unlessMissing } from '../../../../base/io/file.ts'
import type { Command } from '../engine.ts'
import { isInstalled } from '../io/run-tool.ts'
import { limitMemory, removeGroup } from './container-groups.ts'
import { removeLayers } from './container-layers.ts'
import { readLog } from './container-log.ts'
import { containerOperations, podPattern } from './container-operations.ts'
import { Pod, type PodContext, sharedGroupOf } from './container-pod.ts'
import { type Call, handle, type OutputName, type RuntimeParts } from './operation.ts'

/** Services without a limit get this much even if the others have reserved everything. */
const sharedBytesMin = 64 * 1024 * 1024

/** Keeps the pods that run, and removes the remains of others, as after a reboot. Fault app/failed. */
export async function openContainers(context: PodContext): Promise<RuntimeParts> {
  const { podman, folder } = context
  const inTurn = createKeyedMutex()
  const podOf = (name: string): Pod => new Pod(context, name)
  const alone = <T>(name: string, task: (pod: Pod) => Promise<T>): Promise<T> =>
    inTurn(name, () => task(podOf(name)))
  const podsIn = async (part: string): Promise<string[]> =>
    (await readdir(join(folder, part)).catch(unlessMissing)) ?? []
  const pods = async (): Promise<Pod[]> =>
    (await podsIn('pods')).filter(name => podPattern.test(name)).map(podOf)

  for (const name of new Set([
    ...(await podman.pods()),
    ...(await podsIn('pods')),
    ...(await podsIn('layers')),
  ]))
    if ((await podOf(name).holder()) === undefined)
      await podOf(name)
        .remove()
        .catch(err => context.log.warn({ err, pod: name }, 'an exited pod could not be removed'))

  const handlers = handle(containerOperations, {
    // Imports measure the free disk space, so they run one at a time. No pod has this name.
    importImage: ({ format, bytesMax }, { input }) =>
      inTurn('', () => podman.importImage(format, input, bytesMax)),
    async prune() {
      for (const { name } of await pods()) await alone(name, pod => pod.pruneCopies())
      await inTurn('', () => podman.prune())
    },
    async shareMemory({ bytesMax }) {
      let leftBytes = bytesMax
      for (const pod of await pods()) leftBytes -= await pod.limitedBytes()
      await limitMemory(sharedGroupOf(podman), Math.max(sharedBytesMin, leftBytes)).catch(cause => {
        throw new Fault('app/failed', `the machine cannot limit the memory of services: ${cause.code}`, {
          cause,
        })
      })
    },
    async list() {
      const all = []
      for (const { name } of await pods()) all.push({ name, holder: await alone(name, pod => pod.holder()) })
      return all
        .sort((a, b) => (a.holder?.startTicks ?? 0) - (b.holder?.startTicks ?? 0))
        .map(({ name, holder }) => ({ pod: name, isAlive: holder !== undefined }))
    },
    createPod: ({ pod, sharesLoopback, writtenBytesMax }) =>
      alone(pod, one => one.create(sharesLoopback, writtenBytesMax)),
    removePod: ({ pod }) => alone(pod, one => one.remove()),
    writeNote: ({ pod, note }) => alone(pod, one => one.writeNote(note)),
    readNote: ({ pod }) => podOf(pod).readNote(),
    setNetwork: ({ pod, network }) => alone(pod, one => one.setNetwork(network)),
    startForwarder: ({ pod }) => alone(pod, one => one.startForwarder()),
    addCopies: ({ pod, copies }, { input }) => alone(pod, one => one.addCopies(input, copies)),
    check: ({ pod }) => podOf(pod).check(),
    fitLayers: ({ pod }) => alone(pod, one => one.fitLayers()),
    hashes: ({ pod }) => podOf(pod).hashes(),
    usage: ({ pod }) => podOf(pod).usage(),
    create: ({ pod, service, ...request }) => alone(pod, one => one.createService(service, request)),
    remove: ({ pod, service }) => alone(pod, one => one.removeService(service)),
    start: ({ pod, service, attempt, spare }) => alone(pod, one => one.start(service, attempt, spare)),
    hasSpareAddresses: async () => isInstalled('nft'),
    takeAddress: ({ pod, service }) => alone(pod, one => one.takeAddress(service)),
    async stop({ pod, service }) {
      await podOf(pod).stop(service)
      await alone(pod, one => one.forgetRun(service))
    },
    state: ({ pod, service }) => alone(pod, one => one.state(service)),
    readLog: ({ pod, service, cursor }) => readLog(podOf(pod).logOf(service), cursor),
    execute: ({ pod, service, command, timeoutMs }) =>
      podman.execute(podOf(pod).containerOf(service), command, timeoutMs),
    attach: ({ pod, ...command }, call) => attach(podOf(pod), command, call),
  })

  async function attach(pod: Pod, command: Command, { input, send, signal }: Call): Promise<number> {
    const child = podman.attach(pod.containerOf(command.service), command)
    signal.addEventListener('abort', () => child.kill())
    void pipeline(input, child.stdin).catch(() => {})
    const pass = async (source: AsyncIterable<Uint8Array>, to: OutputName): Promise<void> => {
      for await (const bytes of source) await send(bytes, to)
    }
    const [[code]] = await Promise.all([
      once(child, 'close'),
      pass(child.stdout, 'output'),
      pass(child.stderr, 'errorOutput'),
    ])
    return code ?? 1
  }

  return {
    handlers,
    async endAll() {
      await Promise.allSettled((await pods()).map(({ name }) => alone(name, pod => pod.remove())))
      await podman.removeAll()
      await removeGroup(sharedGroupOf(podman))
      for (const name of await podsIn('layers')) await removeLayers(join(folder, 'layers', name))
      for (const part of ['pods', 'layers', 'imports'])
        await rm(join(folder, part), { recursive: true, force: true })
    },
  }
}
