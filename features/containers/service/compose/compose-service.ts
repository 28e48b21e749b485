// Reads one service of a Compose file.

import { isObject } from '../../../../base/is-object.ts'
import {
  isApplicationName,
  memoryBytesMin,
  processorsMin,
  type Resource,
  resources,
  type Service,
  serviceNamePattern,
} from '../application.ts'
import {
  conditions,
  externalLinksMax,
  grantedCapabilities,
  type HealthCheck,
  type Runtime,
} from '../sealed-services.ts'
import { buildToolKeys, toolKeys } from './compose-ignored.ts'
import { type Mounts, readMounts } from './compose-mounts.ts'
import type { ComposeProject } from './compose-project.ts'
import {
  type ComposeObject,
  definedPairs,
  durationMs,
  entriesOf,
  isOn,
  listOf,
  pairsOf,
  sizeBytes,
  tableOf,
  textOf,
  wordsOf,
} from './compose-values.ts'

export interface Recipe {
  readonly folder: string
  readonly file: string
  readonly target: string
  readonly args: Readonly<Record<string, string>>
  readonly pullsBase?: boolean
  readonly skipsCache?: boolean
}

export interface NamedImage {
  readonly image: string
  /** Default: only a missing image is pulled. */
  readonly pull?: 'always' | 'never'
}

export interface ComposeService
  extends Omit<Service, 'image' | keyof Mounts>,
    Omit<Runtime, keyof Mounts | 'seeds' | 'health'>,
    Mounts {
  readonly source: NamedImage | Recipe
  /** What is left out comes from the image. */
  readonly health: Partial<HealthCheck>
  readonly links: readonly { readonly service: string; readonly alias: string }[]
  readonly ports: readonly ServicePort[]
}

interface ServicePort {
  readonly port: number
  /** Port of the user's machine, or empty for any. Undefined for `expose`. */
  readonly published: string | undefined
  /** Set if the port is published at one address only, such as 127.0.0.1. */
  readonly isBound?: boolean
}

/** The limits apply where a machine runs no service without limits. */
const defaults = { processors: 0.25, memoryBytes: 256 * 1024 ** 2, stopMs: 10_000 }

/** Compose keys that would give access to the host or its other programs. */
const refused = new Map([
  ['privileged', 'privileged containers are not allowed'],
  ['devices', 'devices of the machine cannot be used'],
  ['device_cgroup_rules', 'devices of the machine cannot be used'],
  ['gpus', 'devices of the machine cannot be used'],
  ['cgroup_parent', 'control groups belong to the machine'],
  ['pid', 'processes of others cannot be seen'],
  ['ipc', 'memory of others cannot be shared'],
  ['uts', 'the host name belongs to the machine'],
  ['userns_mode', 'users belong to the machine'],
  ['sysctls', 'kernel parameters belong to the machine'],
  ['network_mode', 'the network of the machine cannot be used'],
  ...['dns', 'dns_opt', 'dns_search', 'extra_hosts'].map(
    key => [key, 'the machine decides how names are resolved; remove this key'] as const,
  ),
  ['volumes_from', 'name the volumes of each service'],
  ['extends', 'deploy the output of "docker compose config"'],
])
const read = `image build entrypoint command environment env_file user working_dir tmpfs ports expose cpus mem_limit
  deploy scale volumes secrets configs platform container_name hostname networks links external_links restart
  depends_on healthcheck init read_only cap_add cap_drop security_opt shm_size stop_grace_period stop_signal
  profiles stdin_open tty pull_policy`
const withoutEffect = 'ulimits pids_limit memswap_limit mem_reservation'.split(' ')
const known = new Set([...read.split(/\s+/), ...toolKeys])
const buildKeys = [...'context dockerfile target args pull no_cache'.split(' '), ...buildToolKeys]

export function replicasOf(service: ComposeObject): number {
  return Number(tableOf(service['deploy'])['replicas'] ?? service['scale'] ?? 1)
}

export class ServiceReader {
  readonly #project: ComposeProject
  readonly #name: string
  readonly #keys: ComposeObject

  constructor(project: ComposeProject, name: string, keys: ComposeObject) {
    this.#project = project
    this.#name = name
    this.#keys = keys
  }

  read(): ComposeService {
    const keys = this.#keys
    this.#checkKeys()
    const aliases = Object.values(tableOf(keys['networks'])).flatMap(one =>
      entriesOf(tableOf(one)['aliases']),
    )
    const links = entriesOf(keys['links']).map(link => `${link}`.split(':') as [string, string?])
    const entrypoint = this.#words('entrypoint')
    return {
      name: this.#name,
      source: this.#source(),
      // An empty word removes the entry point of the image.
      entrypoint: entrypoint?.length === 0 ? [''] : (entrypoint ?? []),
      command: this.#words('command') ?? [],
      environment: this.#environment(),
      user: textOf(keys['user']) ?? '',
      workingFolder: textOf(keys['working_dir']) ?? '',
      ...this.#limits(),
      ...readMounts(keys, this.#project, (key, what) => this.#report(key, what)),
      hostName: textOf(keys['hostname']) ?? this.#name,
      aliases: [keys['container_name'], keys['hostname'], ...aliases].flatMap(name => textOf(name) ?? []),
      links: links.map(([service, alias = service]) => ({ service, alias })),
      externalLinks: this.#externalLinks(),
      waitsFor: this.#waitsFor(links.map(([service]) => service)),
      isEntrance: false,
      health: this.#health(),
      ...this.#restart(),
      capabilities: this.#capabilities(),
      switches: (['read_only', 'init', 'tty', 'stdin_open'] as const).filter(key => isOn(keys[key])),
      stopSignal: textOf(keys['stop_signal']) ?? '',
      stopMs: this.#duration('stop_grace_period', keys['stop_grace_period']) ?? defaults.stopMs,
      ports: [...this.#ports('ports'), ...this.#ports('expose')],
    }
  }

  #report(key: string, what: string): void {
    this.#project.problems.push(`services.${this.#name}${key && `.${key}`}: ${what}`)
  }

  #checkKeys(): void {
    if (!serviceNamePattern.test(this.#name)) this.#report('', 'use a-z, 0-9, "-", "_" and "." for the name')
    for (const [key, value] of Object.entries(this.#keys)) {
      if (known.has(key) || key.startsWith('x-') || value === false || entriesOf(value).length === 0) continue
      if (withoutEffect.includes(key))
        this.#project.notes.push(`services.${this.#name}.${key}: the machine sets this limit itself`)
      else this.#report(key, refused.get(key) ?? 'this key is not supported')
    }
    if (
      entriesOf(this.#keys['security_opt']).some(
        option => !/^no-new-privileges([:=]true)?$/.test(`${option}`),
      )
    )
      this.#report('security_opt', 'the sandbox cannot be changed')
    if (replicasOf(this.#keys) !== 1)
      this.#report(
        'deploy.replicas',
        'a machine runs each service once; x-inxt.count sets the number of machines',
      )
  }

  #source(): ComposeService['source'] {
    const { build, image } = this.#keys
    const pull = this.#pullPolicy()
    if (typeof build !== 'string' && !isObject(build)) {
      if (typeof image !== 'string' || !/^[^\s-]\S*$/.test(image))
        this.#report('', '"image" or "build" is missing')
      return { image: `${image}`, ...(pull && { pull }) }
    }
    const { context = '.', dockerfile = '', target = '', args } = isObject(build) ? build : { context: build }
    for (const key of Object.keys(tableOf(build)))
      if (!buildKeys.includes(key) && !key.startsWith('x-'))
        this.#report(`build.${key}`, 'this key is not supported; build the image yourself, and name it')
    const values = definedPairs(pairsOf(args, this.#project.variables))
    if (pull === 'always')
      this.#project.notes.push(
        `services.${this.#name}.pull_policy: a service with "build" is built, and not pulled`,
      )
    return {
      folder: `${context}`,
      file: `${dockerfile}`,
      target: `${target}`,
      args: values,
      ...(isOn(tableOf(build)['pull']) && { pullsBase: true }),
      ...(isOn(tableOf(build)['no_cache']) && { skipsCache: true }),
    }
  }

  #pullPolicy(): NamedImage['pull'] {
    const policy = textOf(this.#keys['pull_policy'] ?? '') ?? 'no text'
    if (policy === 'never') return policy
    // Nothing records the last pull, so a period always counts as over. `newer` is Podman's word.
    if (/^(always|newer|refresh|daily|weekly|every_\w+)$/.test(policy)) return 'always'
    if (!['', 'missing', 'if_not_present', 'build'].includes(policy))
      this.#report(
        'pull_policy',
        'it must be always, never, missing, build, daily, weekly or such as every_12h',
      )
    return undefined
  }

  #words(key: string): string[] | undefined {
    const value = this.#keys[key]
    if (value === undefined || value === null) return undefined
    const words = typeof value === 'string' ? wordsOf(value) : listOf(value)
    if (words === undefined) this.#report(key, 'it must be a list, or a string with balanced quotes')
    return words
  }

  #environment(): Record<string, string> {
    const { files, interpolation, variables } = this.#project
    const pairs = new Map<string, string>()
    for (const entry of entriesOf(this.#keys['env_file'])) {
      const { path, required = true, format } = isObject(entry) ? entry : ({ path: entry } as ComposeObject)
      const text = files.readText(`${path}`)
      if (text === undefined && isOn(required)) this.#report('env_file', `there is no file ${path}`)
      const outer = new Map([...pairs, ...variables])
      for (const pair of interpolation.readFile(text ?? '', `${path}`, outer, format === 'raw'))
        pairs.set(...pair)
    }
    return definedPairs([...pairs, ...pairsOf(this.#keys['environment'], variables)])
  }

  #limits(): Pick<ComposeService, Resource | 'unlimited' | 'sharedMemoryBytes'> {
    const { limits, reservations } = tableOf(tableOf(this.#keys['deploy'])['resources'])
    if (tableOf(reservations)['devices'] !== undefined) this.#report('deploy', refused.get('devices')!)
    // As in Docker, 0 means no limit.
    const [cpus, memory] = [
      tableOf(limits)['cpus'] ?? this.#keys['cpus'],
      tableOf(limits)['memory'] ?? this.#keys['mem_limit'],
    ].map(value => (/^0+(\.0+)?$/.test(`${value}`) ? undefined : (value ?? undefined)))
    const unlimited = resources.filter(one => (one === 'processors' ? cpus : memory) === undefined)
    const processors = Number(cpus ?? defaults.processors)
    if (!(processors >= processorsMin)) this.#report('cpus', `it must be at least ${processorsMin}`)
    const memoryBytes = sizeBytes(memory ?? defaults.memoryBytes) ?? 0
    if (memoryBytes < memoryBytesMin) this.#report('mem_limit', 'it must be at least 8m, such as 256m or 1g')
    const sharedMemoryBytes = sizeBytes(this.#keys['shm_size'] ?? '64m') ?? 0
    if (sharedMemoryBytes === 0) this.#report('shm_size', 'it must be a size, such as 128m')
    return { processors, memoryBytes, unlimited, sharedMemoryBytes }
  }

  #externalLinks(): Runtime['externalLinks'] {
    const links = entriesOf(this.#keys['external_links']).map(link => {
      const [application = '', alias = application] = `${link}`.split(':')
      if (!isApplicationName(application))
        this.#report('external_links', `${application} cannot be the name of an application`)
      return { application, alias }
    })
    if (links.length > externalLinksMax)
      this.#report('external_links', `there can be at most ${externalLinksMax}`)
    return links
  }

  #waitsFor(linked: readonly string[]): ComposeService['waitsFor'] {
    const value = this.#keys['depends_on']
    const named = isObject(value)
      ? Object.entries(value)
      : entriesOf(value).map(name => [`${name}`, {}] as const)
    return [...new Map([...linked.map(name => [name, {}] as const), ...named])].map(([service, terms]) => {
      const { condition = conditions[0], required = true, restart } = tableOf(terms)
      const until = conditions.find(one => one === condition)
      if (until === undefined) this.#report('depends_on', `the conditions are ${conditions.join(', ')}`)
      return {
        service,
        until: until!,
        ...(isOn(restart) && { restarts: true }),
        ...(!isOn(required) && { isOptional: true }),
      }
    })
  }

  #health(): Partial<HealthCheck> {
    const { test, disable, interval, timeout, start_period, start_interval, retries } = tableOf(
      this.#keys['healthcheck'],
    )
    const words = isOn(disable) ? ['NONE'] : typeof test === 'string' ? ['CMD-SHELL', test] : listOf(test)
    const command = words && healthCommand(words)
    if (test !== undefined && command === undefined)
      this.#report(
        'healthcheck.test',
        'it must be a string, or a list that begins with CMD, CMD-SHELL or NONE',
      )
    const all = {
      command,
      intervalMs: this.#duration('healthcheck.interval', interval),
      timeoutMs: this.#duration('healthcheck.timeout', timeout),
      startMs: this.#duration('healthcheck.start_period', start_period),
      startIntervalMs: this.#duration('healthcheck.start_interval', start_interval),
      retries: retries === undefined ? undefined : Number(retries),
    }
    return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
  }

  #duration(key: string, value: unknown): number | undefined {
    const ms = durationMs(value)
    if (value !== undefined && ms === undefined) this.#report(key, 'it must be a duration, such as 1m30s')
    return ms
  }

  #restart(): Pick<Runtime, 'restart' | 'restartsMax'> {
    const policy = tableOf(this.#keys['deploy'])['restart_policy']
    const word =
      textOf(policy === undefined ? this.#keys['restart'] : (tableOf(policy)['condition'] ?? 'any')) ?? ''
    if (word === 'always' || word === 'any') return { restart: 'always' }
    if (word === 'unless-stopped') return { restart: word }
    const [isOnFailure, count = tableOf(policy)['max_attempts']] =
      /^on-failure(?::(\d{1,9}))?$/.exec(word) ?? []
    // As in Docker, a count of 0 means unlimited.
    if (isOnFailure)
      return { restart: 'on-failure', ...(Number(count) > 0 && { restartsMax: Number(count) }) }
    if (['', 'no', 'none', 'false'].includes(word)) return { restart: 'no' }
    if (policy === undefined) this.#report('restart', 'it must be no, always, on-failure or unless-stopped')
    else this.#report('deploy.restart_policy.condition', 'it must be none, on-failure or any')
    return { restart: 'no' }
  }

  #capabilities(): Runtime['capabilities'] {
    const [added, dropped] = ['cap_add', 'cap_drop'].map(key =>
      entriesOf(this.#keys[key]).map(name => `${name}`.toUpperCase().replace(/^CAP_/, '')),
    ) as [string[], string[]]
    for (const name of added)
      if (!grantedCapabilities.some(one => one === name)) this.#report('cap_add', `${name} is not granted`)
    return grantedCapabilities.filter(
      name => added.includes(name) || !(dropped.includes(name) || dropped.includes('ALL')),
    )
  }

  /** `8080:80` publishes port 80 of the container. A range of ports counts as its first one. */
  #ports(key: 'ports' | 'expose'): ComposeService['ports'] {
    return entriesOf(this.#keys[key]).flatMap(entry => {
      const { host_ip: address = '', published = '', target, protocol = 'tcp' } = tableOf(entry)
      const text = isObject(entry)
        ? `${address && `${address}:`}${published}:${target}/${protocol}`
        : `${entry}`
      const [inner, outer = '', ...host] = text.split(':').reverse()
      const isBound = /[^0.[\]]/.test(host.join(''))
      const [, number, transport = 'tcp'] = /^(\d+)(?:-\d+)?(?:\/(\w+))?$/.exec(inner!) ?? []
      const port = Number(number)
      if (!(port > 0 && port <= 65_535)) this.#report(key, `${text} is not a port`)
      else if (transport === 'tcp')
        return { port, published: key === 'ports' ? outer : undefined, ...(isBound && { isBound }) }
      else if (key === 'ports') this.#report(key, `${text} is not a TCP port`)
      return []
    })
  }
}

/** Converts the `test` of a Compose file or of an image. An empty command means no check. */
export function healthCommand([kind, ...words]: readonly string[]): string[] | undefined {
  if (kind === 'CMD-SHELL') return ['/bin/sh', '-c', words.join(' ')]
  return kind === 'CMD' ? words : kind === 'NONE' ? [] : undefined
}
