// Chooses the ports of an application that answer visitors.
//
// A Compose file also publishes ports for its developers, such as that of the database. Those are never chosen. A
// port that Docker keeps from strangers must be named. A choice among several candidates is always noted.

import type { Application, FurtherIngress } from '../application.ts'
import type { Options } from './compose-options.ts'
import type { ComposeProject } from './compose-project.ts'
import type { ComposeService } from './compose-service.ts'

/** Ports of databases, queues, debuggers and mail servers. Some of them speak HTTP. */
const privatePorts = new Set([
  21, 22, 25, 53, 143, 389, 465, 587, 993, 1025, 1433, 1521, 1883, 2181, 2222, 2379, 3306, 4222, 5005, 5044,
  5432, 5672, 5984, 6333, 6379, 7474, 7687, 7700, 8086, 8123, 8529, 9042, 9092, 9200, 9229, 9230, 9300, 9600,
  11_211, 15_672, 26_257, 27_017, 33_060,
])
/** Edges speak plain HTTP to an application. */
const tlsPorts = new Set([443, 8443, 9443])
/** Programs that give full access to data, often without a password of their own. */
const databaseTools =
  /adminer|phpmyadmin|pgadmin|mongo-express|redis-?(commander|insight)|kibana|prometheus|mail(hog|pit)/
/** Service names that suggest a background worker. */
const workers = /(^|[-_.])(worker|runner|scheduler|cron|sidekiq|celery|queue)s?($|[-_.\d])/

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535
const mayAnswerHttp = (port: number): boolean => !privatePorts.has(port) && !tlsPorts.has(port)

/** `service` is undefined if the file names a port that no service declares. */
export function findIngress(
  services: readonly ComposeService[],
  { service: name, port, health }: Pick<Options, 'service' | 'port' | 'health'>,
  further: readonly FurtherIngress[],
  { problems, notes }: ComposeProject,
): Application['entrance'] & { readonly service: string | undefined } {
  const all = rankedPorts(services)
  const isFurther = (one: Candidate): boolean =>
    further.some(({ service, port }) => service === one.service.name && port === one.port)
  const candidates = all
    .filter(one => (port === undefined ? mayAnswerHttp(one.port) : one.port === port))
    .filter(({ service }) => service.name === (name ?? service.name))
    .filter(({ service }) => (name ?? port) !== undefined || !isTool(service, services))
  const first = candidates.find(one => !isFurther(one)) ?? candidates[0]
  const found = { port: port ?? first?.port ?? 0, health, service: name ?? first?.service.name }
  if (!isPort(found.port)) {
    const only = all.length > 0 ? ' for visitors' : ''
    problems.push(
      `services: none publishes a port${only}. Specify the port that answers HTTP: x-inxt: { port: 8080 }`,
    )
  }
  if (first !== undefined && (name ?? port) === undefined && !isPublic(first))
    problems.push(
      `services.${first.service.name}: port ${first.port} is not published to all addresses, so it may be private. ` +
        `To open it to visitors: x-inxt: { service: ${first.service.name}, port: ${first.port} }`,
    )
  if (name !== undefined && !services.some(service => service.name === name))
    problems.push(`x-inxt.service: the service ${name} does not exist or start`)
  const others = all
    .filter(one => (one.published !== undefined || candidates.includes(one)) && !isFurther(one))
    .filter(one => one.service.name !== found.service || one.port !== found.port)
    .map(one => `${one.service.name}:${one.port}`)
  const reached =
    found.service === undefined
      ? `any service that listens at port ${found.port}`
      : `${found.service}:${found.port}`
  if (others.length > 0 || (found.service === undefined && services.length > 1))
    notes.push(
      `visitors reach ${reached}${others.length > 0 ? `, and not ${[...new Set(others)].join(', ')}` : ''}; ` +
        'x-inxt.service and x-inxt.port choose the ingress, and x-inxt.entrances adds more',
    )
  return found
}

/** An ingress without a port gets the only one of its service that can answer HTTP. */
export function findFurtherIngresses(
  services: readonly ComposeService[],
  entrances: Options['entrances'],
  { problems }: ComposeProject,
): FurtherIngress[] {
  return entrances.map(({ name, service, port }) => {
    const declared = services.find(one => one.name === service)?.ports.map(one => one.port)
    const ports = port === undefined ? [...new Set(declared)].filter(mayAnswerHttp) : [port]
    if (declared === undefined)
      problems.push(`x-inxt.entrances.${name}: the service ${service} does not exist or start`)
    else if (ports.length !== 1 || !isPort(ports[0]!))
      problems.push(
        `x-inxt.entrances.${name}: specify the port that answers HTTP, such as "${service}:${declared[0] ?? 8080}"`,
      )
    return { name, service, port: ports[0] ?? 0 }
  })
}

type Candidate = ComposeService['ports'][number] & { readonly service: ComposeService }

const isPublic = ({ published, isBound }: Candidate): boolean => published !== undefined && !isBound

/** Prefers public ports, then services that are not workers, then those without dependents. */
function rankedPorts(services: readonly ComposeService[]): Candidate[] {
  const needed = new Set(services.flatMap(({ waitsFor }) => waitsFor.map(({ service }) => service)))
  const rank = ({ published, isBound, service }: Candidate): number =>
    (isBound ? 16 : 0) +
    (published === undefined ? 8 : 0) +
    (workers.test(service.name) ? 4 : 0) +
    (needed.has(service.name) ? 2 : 0) +
    (published === '80' ? 0 : 1)
  return services
    .flatMap(service => service.ports.map(one => ({ ...one, service })))
    .sort((a, b) => rank(a) - rank(b))
}

/** pgAdmin counts as the application if all other services are databases, unless a variable disables its login. */
function isTool(service: ComposeService, services: readonly ComposeService[]): boolean {
  const isDatabase = ({ ports }: ComposeService): boolean =>
    ports.length > 0 && ports.every(({ port }) => privatePorts.has(port))
  const image = 'image' in service.source ? service.source.image : ''
  const hasLogin = image.includes('pgadmin') && !('PGADMIN_CONFIG_SERVER_MODE' in service.environment)
  return databaseTools.test(image) && !(hasLogin && services.every(one => one === service || isDatabase(one)))
}
