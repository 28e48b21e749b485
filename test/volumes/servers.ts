// Hosting runtimes as processes of their own, and edges without root beside them, as on installed servers.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { dirname, join } from 'node:path'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { endContainers, isServed } from '../../features/containers/service/privileged/open-runtime.ts'
import { socketOf, socketsFolderOf } from '../../services/io/hosting-places.ts'
import type { TestbedNetwork } from '../bed/network.ts'
import { EdgeProcess, planEdge } from '../harness/launcher.ts'
import { projectRoot, until } from '../harness/processes.ts'
import { openMachines } from './machines.ts'

export interface Servers extends TestbedNetwork {
  /** Stops an edge in the orderly way, and waits for its end. Its runtime stays. */
  stop(edge: NetworkEdge): Promise<void>
  /** Starts an edge that has ended, and updates its process id. */
  start(edge: NetworkEdge): Promise<void>
  restartRuntime(edge: NetworkEdge): Promise<void>
}

const program = join(projectRoot, 'features/containers/service/privileged/main.ts')
/** An edge without root looks for its runtime in one place, so each one gets a /run of its own. */
const withoutRoot = `set -e
exec 9< "$0"
mount -t tmpfs tmpfs /run
for place in "$0" /run/inxt-hosting; do mkdir "$place"; mount --no-canonicalize --bind /proc/self/fd/9 "$place"; done
exec 9<&-
for word; do test "$before" != --data || data=$word; before=$word; done
chmod 755 "$(dirname "$data")"
chown -R nobody: "$data"
port=+net_bind_service
HOME=$data exec setpriv --reuid nobody --regid nogroup --clear-groups --no-new-privs \\
  --inh-caps $port --ambient-caps $port "$@"`

/** Takes the arguments of `openMachines`. */
export async function openServers(
  ...[stack, folder, machines, settings]: Parameters<typeof openMachines>
): Promise<Servers> {
  const runtimes = [1, 2, 3].map(number => stack.use(new SeparateRuntime(join(folder, `runtime-${number}`))))
  await Promise.all(runtimes.map(runtime => runtime.start()))
  const inside = (number: number) => [...machines.inside(number), ...runtimes[number - 1]!.edgePrefix]
  const network = await openMachines(stack, folder, { ...machines, inside }, settings)
  const data = dirname(dirname(network.walletFile))
  const optionsOf = ({ number }: NetworkEdge) => ({ preset: 'internet', inside: inside(number) }) as const
  return {
    ...network,
    stop: async edge => void (await EdgeProcess.adopt(data, edge, optionsOf(edge)).stop()),
    async start(edge) {
      const started = new EdgeProcess(planEdge(data, edge), optionsOf(edge))
      await started.start()
      Object.assign(edge, { pid: started.pid })
    },
    restartRuntime: ({ number }) => runtimes[number - 1]!.start(),
  }
}

class SeparateRuntime implements AsyncDisposable {
  readonly #folder: string
  #process: ChildProcess | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  /** The command of an edge follows these words. */
  get edgePrefix(): string[] {
    return ['unshare', '--mount', 'sh', '-c', withoutRoot, socketsFolderOf(this.#folder)]
  }

  /** Replaces a process that runs. */
  async start(): Promise<void> {
    await this.#stop()
    const words = [program, '--folder', this.#folder, '--group', 'nogroup']
    this.#process = spawn(process.execPath, words, { stdio: ['ignore', 'inherit', 'inherit'] })
    await until(
      'the runtime serves',
      60_000,
      async () => (await isServed(socketOf(this.#folder))) || undefined,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop()
    await endContainers(this.#folder)
  }

  async #stop(): Promise<void> {
    if (this.#process?.kill()) await once(this.#process, 'exit')
  }
}
