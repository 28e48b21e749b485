// Runs one container with limits, a volume and a port, by the operations that an edge uses for an application.

import { randomUUID } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { mkdir, mkdtempDisposable } from 'node:fs/promises'
import { connect } from 'node:net'
import { basename, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Fault } from '../../../../base/fault.ts'
import { poll } from '../../../../base/io/poll.ts'
import { Forwarder } from '../io/forwarder-control.ts'
import { lastWords } from '../io/run-tool.ts'
import { podAddresses } from '../pod-addresses.ts'
import { grantedCapabilities } from '../sealed-services.ts'
import type { Runtime } from './client.ts'
import { type ContainerDefinition, containerOperations as operations } from './container-operations.ts'
import { writeProgramImage } from './program-image.ts'
import { volumeOperations } from './volume-operations.ts'

/** No application has such a pod or tenure. */
const pod = 'trial'
const tenure = 'trial__volume'
const service = 'web'
const mib = 2 ** 20
const answerMs = 60_000

/** Test servers that write `ok` to a file and serve it on port 80. Perl makes a far smaller image. */
const servers = [
  {
    program: '/usr/bin/perl',
    script: `open(F, '+>', 'file') && syswrite(F, 'ok') && sysseek(F, 0, 0) && sysread(F, $text, 2) or die "volume: $!";
      socket(S, 2, 1, 0) && bind(S, pack('Snx12', 2, 80)) && listen(S, 5) or die "port: $!";
      while (accept(C, S)) { print C $text; close C }`,
  },
  {
    program: process.execPath,
    script: `fs.writeFileSync('file', 'ok'); net.createServer(one => one.end(fs.readFileSync('file'))).listen(80)`,
  },
]

/**
 * `folder` is that of the runtime. The image stays until the next pruning, which must not overlap with the test. A
 * machine that offers no volumes is tried without one. Fault app/failed.
 */
export async function tryContainer({ call }: Pick<Runtime, 'call'>, folder: string): Promise<void> {
  const { program, script } = servers.find(one => existsSync(one.program))!
  await mkdir(join(folder, 'imports'), { recursive: true, mode: 0o700 })
  await using draft = await mkdtempDisposable(join(folder, 'imports', 'trial-'))
  const input = createReadStream(await writeProgramImage(draft.path, program))
  const imageId = await call(
    operations.importImage,
    { format: 'docker-archive', bytesMax: 1024 * mib },
    { input },
  )
  const hasVolume = (await call(volumeOperations.list, {})).problem === ''
  const remove = async (): Promise<void> => {
    await call(operations.removePod, { pod })
    await call(volumeOperations.delete, { tenure })
  }
  // A runtime that was killed may have left its test pod.
  await remove()
  try {
    if (hasVolume) await call(volumeOperations.restore, { tenure, bytesMax: 16 * mib })
    await call(operations.createPod, { pod, sharesLoopback: false, writtenBytesMax: 64 * mib })
    const definition = definitionOf(imageId, [`/bin/${basename(program)}`, '-e', script], hasVolume)
    await call(operations.create, { pod, service, tenure, slot: 0, hash: imageId, definition, seeds: [] })
    await call(operations.start, { pod, service, attempt: randomUUID() })
    await awaitAnswer(call)
  } finally {
    await remove()
  }
}

async function awaitAnswer(call: Runtime['call']): Promise<void> {
  using forwarder = await Forwarder.open(await call(operations.startForwarder, { pod }))
  const addresses = [podAddresses.service(0)]
  await forwarder.follow({ bytesPerSMax: mib, entrances: [{ socket: 'in', addresses, port: 80 }], ways: [] })
  const hasAnswered = await poll({ withinMs: answerMs, pauseMs: 200 }, async () => {
    const socket = connect({ path: join(forwarder.folder, 'in'), signal: AbortSignal.timeout(answerMs) })
    if ((await text(socket).catch(() => '')) === 'ok') return true
    const { exit } = await call(operations.state, { pod, service })
    if (exit === undefined) return undefined
    const log = await call(operations.readLog, { pod, service })
    throw new Fault('app/failed', `its program exited with code ${exit.code}: ${lastWords(log.text)}`)
  })
  if (!hasAnswered) throw new Fault('app/failed', 'its port does not answer')
}

function definitionOf(imageId: string, command: string[], hasVolume: boolean): ContainerDefinition {
  return {
    imageId,
    command,
    hostName: service,
    entrypoint: [],
    environment: [],
    user: '',
    workingFolder: hasVolume ? '/data' : '/',
    capabilities: grantedCapabilities,
    switches: [],
    memoryBytes: 128 * mib,
    processors: 1,
    sharedMemoryBytes: mib,
    stopSignal: 'SIGKILL',
    stopMs: 1000,
    temporary: [],
    volumes: hasVolume ? [{ name: 'data', path: '/data', isReadOnly: false }] : [],
    copies: [],
  }
}
