// A server with Debian's Docker and with Docker Compose, whose project folder has the container files of a release.

import { copyFile, mkdir, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { packContainerFiles } from '../../deploy/container-files.ts'
import { outputOf, type Ran, ran, startProcess, until } from '../harness/processes.ts'
import type { BridgedHost } from './bridged-hosts.ts'
import { makeControlGroup } from './control-group.ts'
import { baseImage, composeProgram, dockerFolder } from './downloads.ts'

/** The daemon has its own processes and mounts, and would leave files in /run and /opt. Its containers end with it. */
const daemonScript = `set -e
hostname "$0"
for folder in /run /opt; do mount -t tmpfs tmpfs $folder; done
mount --make-rshared /
dockerd --config-file daemon.json > dockerd.log 2>&1`
const timeoutMs = 600_000

export class DockerHost {
  readonly address: string
  readonly project: string
  readonly #host: BridgedHost
  readonly #folder: string
  readonly #variables: Record<string, string>

  constructor(folder: string, host: BridgedHost) {
    this.address = host.address
    this.#host = host
    this.#folder = join(folder, host.name)
    this.project = join(this.#folder, 'project')
    this.#variables = {
      PATH: `${dockerFolder}/usr/bin:${dockerFolder}/usr/sbin:/usr/sbin:/usr/bin`,
      HOME: this.#folder,
      DOCKER_HOST: `unix://${this.#folder}/docker.sock`,
    }
  }

  /** `version` is that of the release whose container files are unpacked. */
  async start(stack: AsyncDisposableStack, version: string): Promise<void> {
    await mkdir(this.project, { recursive: true })
    const group = `inxt-docker-${process.pid}-${this.#host.name}`
    stack.use(makeControlGroup(group))
    const settings = {
      hosts: [this.#variables['DOCKER_HOST']],
      'data-root': join(this.#folder, 'docker'),
      'deprecated-key-path': join(this.#folder, 'key.json'),
      'cgroup-parent': group,
      'init-path': join(dockerFolder, 'usr/bin/tini-static'),
      bridge: 'none',
      iptables: false,
    }
    await writeFile(join(this.#folder, 'daemon.json'), JSON.stringify(settings))
    const own = ['unshare', '--uts', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']
    const command = [...this.#host.inside, ...own, 'sh', '-c', daemonScript, this.#host.name]
    stack.use(startProcess(command, { cwd: this.#folder, env: this.#variables, stopSignal: 'SIGKILL' }))
    await until('Docker answers', 120_000, () => this.docker('version'))
    await this.docker('import', baseImage, 'base')
    outputOf(await ran('tar', ['-xf', packContainerFiles(version, this.#folder), '-C', this.project]))
    // No registry is reachable. The base has the packages that the Containerfile would install.
    const override = { services: { edge: { build: { args: { BASE: 'base', PACKAGES: '' } } } } }
    await writeFile(join(this.project, 'compose.override.yaml'), JSON.stringify(override))
  }

  /** Deletes the archive afterwards, because each build would send all archives of the folder to the daemon. */
  async withArchive<T>(archive: string, action: () => Promise<T>): Promise<T> {
    const copy = join(this.project, basename(archive))
    await copyFile(archive, copy)
    return action().finally(() => rm(copy))
  }

  async writeEnvironment(variables: Readonly<Record<string, string>>): Promise<void> {
    const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`)
    await writeFile(join(this.project, '.env'), lines.join(''))
  }

  async docker(...words: string[]): Promise<string> {
    return outputOf(await this.#attempt(['docker', ...words]), words.join(' '))
  }

  /** Runs a line of a shell in the project folder. Debian's client of Docker knows no `docker compose`. */
  attempt(line: string): Promise<Ran> {
    return this.#attempt(['sh', '-ec', line.replaceAll('docker compose', composeProgram)])
  }

  async run(line: string): Promise<string> {
    const result = await this.attempt(line)
    const log = result.code === 0 ? '' : (await this.attempt('docker compose logs --tail 40')).stdout
    return outputOf(result, `${line}\n${log}`)
  }

  #attempt(command: readonly string[]): Promise<Ran> {
    const variables = Object.entries(this.#variables).map(([name, value]) => `${name}=${value}`)
    return ran('env', ['-i', ...variables, ...command], { cwd: this.project, timeoutMs })
  }
}
