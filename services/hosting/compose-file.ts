// Reads a Compose file (https://github.com/compose-spec/compose-spec) as an application for strangers' machines.
//
// What such a machine cannot give is refused, and all reasons are listed at once. What has no meaning there, such as
// container names and networks, is ignored: all services share one network, in which each has its name.

import { Fault } from '../../base/fault.ts'
import {
  type Application,
  countMax,
  healthPattern,
  memoryBytesMin,
  processorsMin,
  type Service,
  serviceNamePattern,
  type Volume,
  volumePattern,
  volumesOf,
} from './application.ts'
import {
  type ComposeObject,
  expandVariables,
  isObject,
  listOf,
  pairsOf,
  sizeBytes,
  textOf,
} from './compose-values.ts'
import { parseComposeYaml } from './compose-yaml.ts'

export interface ComposeApplication extends Omit<Application, 'build' | 'machines' | 'services'> {
  readonly services: readonly (Omit<Service, 'image'> & {
    /** Names an image, or a folder to build it from. */
    readonly source: { readonly image: string } | { readonly folder: string; readonly file: string }
  })[]
  /** The limit applies to one machine for one month. */
  readonly priceMaxInxt: number | undefined
  /** An empty list allows all countries. */
  readonly countries: readonly string[]
  readonly bytesPerS: number | undefined
  /** It has the form that images use. It is undefined if the file names no platform. */
  readonly architecture: string | undefined
}

const problemsMax = 50
const defaults = { processors: 0.25, memoryBytes: 256 * 1024 ** 2 }

/** Reasons for options that would reach the machine itself, or other programs on it. */
const refused: Readonly<Record<string, string>> = {
  privileged: 'no privileges are given',
  devices: 'devices of the machine cannot be used',
  device_cgroup_rules: 'devices of the machine cannot be used',
  gpus: 'devices of the machine cannot be used',
  cap_add: 'no capabilities are given',
  cgroup_parent: 'control groups belong to the machine',
  pid: 'processes of others cannot be seen',
  ipc: 'memory of others cannot be shared',
  uts: 'the host name belongs to the machine',
  userns_mode: 'users belong to the machine',
  security_opt: 'the sandbox cannot be changed',
  sysctls: 'kernel parameters belong to the machine',
  network_mode: 'the network of the machine cannot be used',
  volumes_from: 'name the volumes of each service',
  env_file: 'write the values under "environment"',
  secrets: 'everything that is published can be read by everybody',
  configs: 'add the file to the image',
  extends: 'write the service out',
  develop: 'it is for one machine only',
}
const used = [
  'image',
  'build',
  'entrypoint',
  'command',
  'environment',
  'user',
  'working_dir',
  'tmpfs',
  'ports',
  'expose',
  'cpus',
  'mem_limit',
  'deploy',
  'volumes',
  'platform',
]
const ignored = [
  'container_name',
  'hostname',
  'networks',
  'restart',
  'depends_on',
  'labels',
  'healthcheck',
  'init',
  'logging',
  'read_only',
  'cap_drop',
  'stop_grace_period',
  'stop_signal',
  'pull_policy',
  'profiles',
  'scale',
  'annotations',
  'links',
  'stdin_open',
  'tty',
  'memswap_limit',
  'pids_limit',
  'ulimits',
  'attach',
]

/** Fault config/invalid with a line for each reason. `variables` replace `${NAME}`. */
export function readCompose(
  text: string,
  variables: Readonly<Record<string, string | undefined>>,
): ComposeApplication {
  const file = parseComposeYaml(text)
  const problems: string[] = []
  const root = isObject(file) ? (expandVariables(file, variables, problems) as ComposeObject) : {}
  if (!isObject(root['services']) || Object.keys(root['services']).length === 0)
    throw new Fault('config/invalid', 'the file has no services', {
      hint: 'Write a Compose file: docs/publishing/hosting.md has an example.',
    })
  const services = Object.entries(root['services']).map(([name, service]) => {
    const report = (what: string): void => void problems.push(`services.${name}${what}`)
    if (!serviceNamePattern.test(name)) report(': use a-z, 0-9, "-", "_" and "." for the name')
    return readService(name, isObject(service) ? service : {}, report)
  })
  const options = readOptions(root['x-inxt'], problems)
  const entrance = findEntrance(services, options, problems)
  if (
    Math.max(options.count, options.mostCount ?? 1) > 1 &&
    services.some(({ volumes }) => volumes !== undefined)
  )
    problems.push('x-inxt.count: an application with volumes runs on one machine at a time')
  const architecture = findArchitecture(Object.values(root['services']), problems)
  if (problems.length > 0) throw new Fault('config/invalid', listed(problems))
  const { count, priceMaxInxt, countries, bytesPerS } = options
  const hasVolumes = volumesOf({ services }).length > 0
  return {
    version: hasVolumes ? 2 : 1,
    count,
    ...(options.mostCount !== undefined && { countMax: options.mostCount }),
    priceMaxInxt,
    countries,
    bytesPerS,
    architecture,
    entrance,
    services: services.map(({ ports: _, ...service }) => service),
  }
}

function listed(problems: readonly string[]): string {
  const more = problems.length - problemsMax
  const lines = problems.slice(0, problemsMax).map(problem => problem.slice(0, 300))
  return [...lines, ...(more > 0 ? [`and ${more} more errors`] : [])].join('\n')
}

type Report = (what: string) => void
type ReadService = ComposeApplication['services'][number] & { readonly ports: readonly number[] }

function readService(name: string, service: ComposeObject, report: Report): ReadService {
  for (const key of Object.keys(service)) {
    const isEmpty = service[key] === false || service[key] === null || listOf(service[key])?.length === 0
    if (key in refused && !isEmpty) report(`.${key}: ${refused[key]}`)
    else if (!(key in refused) && !used.includes(key) && !ignored.includes(key) && !key.startsWith('x-'))
      report(`.${key}: this is no option of a Compose file that machines of others know`)
  }
  const limit = ['deploy', 'resources', 'limits'].reduce((table, key) => {
    const value = table[key]
    return isObject(value) ? value : {}
  }, service)
  const processors = Number(limit['cpus'] ?? service['cpus'] ?? defaults.processors)
  if (!(processors >= processorsMin)) report(`.cpus: it must be at least ${processorsMin}`)
  const memory = limit['memory'] ?? service['mem_limit']
  const memoryBytes = memory === undefined ? defaults.memoryBytes : sizeBytes(memory)
  if (memoryBytes === undefined || memoryBytes < memoryBytesMin)
    report('.mem_limit: it must be at least 8m, such as 256m or 1g')
  const environment = pairsOf(service['environment'])
  if (environment === undefined) report('.environment: it must be a list or a table')
  return {
    name,
    source: readSource(service, report),
    entrypoint: wordsOf(service['entrypoint'], () => report('.entrypoint: it must be a text or a list')),
    command: wordsOf(service['command'], () => report('.command: it must be a text or a list')),
    environment: environment ?? {},
    user: textOf(service['user']) ?? '',
    workingFolder: textOf(service['working_dir']) ?? '',
    processors,
    memoryBytes: memoryBytes ?? 0,
    ...readVolumes(service, report),
    ports: [...portsOf(service['ports'], '.ports', report), ...portsOf(service['expose'], '.expose', report)],
  }
}

function readSource(service: ComposeObject, report: Report): ReadService['source'] {
  const { build, image } = service
  if (isObject(build)) {
    const file = textOf(build['dockerfile']) ?? ''
    return { folder: textOf(build['context']) ?? '.', file }
  }
  if (typeof build === 'string') return { folder: build, file: '' }
  if (typeof image === 'string' && /^[^\s-]\S*$/.test(image)) return { image }
  report(': "image" or "build" is missing')
  return { image: '' }
}

/** A text is split as a shell does it, but without variables. */
function wordsOf(value: unknown, report: () => void): string[] {
  if (value === undefined || value === null) return []
  if (typeof value === 'string') {
    const words = value.match(/(?:[^\s"']+|"(?:\\.|[^"\\])*"?|'[^']*'?)+/g) ?? []
    return words.map(word =>
      word.replace(/"((?:\\.|[^"\\])*)"?|'([^']*)'?/g, (_, double?: string, single?: string) =>
        double === undefined ? single! : double.replace(/\\(.)/g, '$1'),
      ),
    )
  }
  const list = listOf(value)
  if (list === undefined) report()
  return list ?? []
}

function temporaryOf(value: unknown): string[] {
  return (typeof value === 'string' ? [value] : (listOf(value) ?? [])).map(path => path.split(':')[0]!)
}

/** Named volumes are kept, and `tmpfs` is not. There are no paths of a machine. */
function readVolumes(service: ComposeObject, report: Report): Pick<Service, 'temporary' | 'volumes'> {
  const list = Array.isArray(service['volumes']) ? service['volumes'] : []
  const temporary = temporaryOf(service['tmpfs'])
  const volumes: Volume[] = []
  for (const volume of list) {
    const [first = '', second] = isObject(volume) ? [] : `${volume}`.split(':')
    const source = isObject(volume) ? (textOf(volume['source']) ?? '') : second === undefined ? '' : first
    const path = isObject(volume) ? (textOf(volume['target']) ?? '') : (second ?? first)
    if (isObject(volume) && volume['type'] === 'tmpfs') temporary.push(path)
    else if (volumePattern.test(source)) volumes.push({ name: source, path })
    else if (source === '') report(`.volumes: ${path} has no name; write data:${path}`)
    else report(`.volumes: ${source} is a path of your machine, or no name of a volume`)
  }
  return { temporary, ...(volumes.length > 0 && { volumes }) }
}

/** `8080:80` publishes port 80 of the container. The port before it is that of a machine, which nobody chooses here. */
function portsOf(value: unknown, key: string, report: Report): number[] {
  const list = Array.isArray(value) ? value : []
  return list.flatMap(entry => {
    const text = isObject(entry) ? `${entry['target']}` : `${entry}`
    const port = Number(
      text
        .replace(/\/tcp$/, '')
        .split(':')
        .at(-1),
    )
    if (Number.isInteger(port) && port > 0 && port <= 65_535) return port
    report(`${key}: ${text} is not one port of TCP`)
    return []
  })
}

interface Options {
  readonly count: number
  readonly mostCount: number | undefined
  readonly priceMaxInxt: number | undefined
  readonly countries: readonly string[]
  readonly bytesPerS: number | undefined
  readonly service: string | undefined
  readonly port: number | undefined
  readonly health: string
}

const optionNames = ['count', 'count-max', 'price-max', 'bandwidth', 'countries', 'service', 'port', 'health']

function readOptions(value: unknown, problems: string[]): Options {
  const options = isObject(value) ? value : {}
  for (const key of Object.keys(options))
    if (!optionNames.includes(key)) problems.push(`x-inxt.${key}: known are ${optionNames.join(', ')}`)
  const { count = 1, health = '', port } = options
  const priceMax = options['price-max']
  if (!Number.isInteger(count) || Number(count) < 1 || Number(count) > countMax)
    problems.push(`x-inxt.count: it must be from 1 to ${countMax}`)
  const most = options['count-max']
  if (
    most !== undefined &&
    !(Number.isInteger(most) && Number(most) >= Number(count) && Number(most) <= countMax)
  )
    problems.push(`x-inxt.count-max: it must be from ${count} to ${countMax}`)
  if (!healthPattern.test(`${health}`)) problems.push('x-inxt.health: it must be a path, such as /health')
  if (priceMax !== undefined && !(Number(priceMax) >= 0))
    problems.push('x-inxt.price-max: it must be a number')
  const { bandwidth } = options
  if (bandwidth !== undefined && !(Number(bandwidth) > 0))
    problems.push('x-inxt.bandwidth: it must be a number of Mbit/s, such as 20')
  const countries = options['countries'] === undefined ? [] : listOf(options['countries'])
  if (countries === undefined || !countries.every(one => /^[A-Z]{2}$/.test(one)))
    problems.push('x-inxt.countries: it must be a list such as [DE, AT]')
  return {
    countries: countries ?? [],
    bytesPerS: bandwidth === undefined ? undefined : 125_000 * Number(bandwidth),
    count: Number(count),
    mostCount: most === undefined ? undefined : Number(most),
    priceMaxInxt: priceMax === undefined ? undefined : Number(priceMax),
    service: textOf(options['service']),
    port: port === undefined ? undefined : Number(port),
    health: `${health}`,
  }
}

/** Reads `platform`, such as `linux/arm64`. All services run on the same machine. */
function findArchitecture(services: readonly unknown[], problems: string[]): string | undefined {
  const platforms = services.flatMap(service =>
    isObject(service) ? (textOf(service['platform']) ?? []) : [],
  )
  const found = new Set(platforms.map(platform => /^linux\/([a-z0-9]+)(\/|$)/.exec(platform)?.[1]))
  if (found.has(undefined)) problems.push('services: a platform must be such as linux/amd64')
  if (found.size > 1) problems.push('services: all must have the same platform, as they run on one machine')
  return [...found][0]
}

/** The first port that a service publishes answers requests, unless `x-inxt` names another. */
function findEntrance(
  services: readonly ReadService[],
  { service: name, port, health }: Options,
  problems: string[],
): Application['entrance'] {
  const seen = new Set<number>()
  const double = services
    .flatMap(({ ports }) => [...new Set(ports)])
    .find(one => seen.has(one) || !seen.add(one))
  if (double !== undefined)
    problems.push(`services: port ${double} is used twice, and all services share one network`)
  const candidates = name === undefined ? services : services.filter(service => service.name === name)
  const found = port ?? candidates.flatMap(({ ports }) => ports)[0]
  if (found !== undefined && Number.isInteger(found) && found > 0 && found <= 65_535)
    return { port: found, health }
  problems.push('services: none publishes a port. Add the port that answers HTTP, such as ports: ["8080"]')
  return { port: 1, health }
}
