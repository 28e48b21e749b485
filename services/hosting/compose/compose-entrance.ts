// Chooses the port of an application that answers visitors.
//
// A Compose file also publishes ports for its developers, such as that of the database. Those are never chosen.

import type { Application } from '../application.ts'
import type { Options } from './compose-options.ts'
import type { ComposeProject } from './compose-project.ts'
import type { ComposeService } from './compose-service.ts'

/** Databases, queues, debuggers and mail servers listen at these. Some of them speak HTTP. */
const privatePorts = new Set([
  21, 22, 25, 53, 143, 389, 465, 587, 993, 1025, 1433, 1521, 1883, 2181, 2222, 2379, 3306, 4222, 5005, 5044,
  5432, 5672, 5984, 6333, 6379, 7474, 7687, 7700, 8086, 8123, 8529, 9042, 9092, 9200, 9229, 9230, 9300, 9600,
  11_211, 15_672, 26_257, 27_017, 33_060,
])
/** Edges speak plain HTTP to an application. */
const tlsPorts = new Set([443, 8443, 9443])
/** These programs give full access to data, often without a password of their own. */
const databaseTools =
  /adminer|phpmyadmin|pgadmin|mongo-express|redis-?(commander|insight)|kibana|prometheus|mail(hog|pit)/

export function findEntrance(
  services: readonly ComposeService[],
  { service: name, port, health }: Pick<Options, 'service' | 'port' | 'health'>,
  { problems, notes }: ComposeProject,
): Application['entrance'] & { readonly service: string | undefined } {
  const all = services.flatMap(service => service.ports.map(one => ({ ...one, service })))
  const needed = new Set(services.flatMap(({ waitsFor }) => waitsFor.map(({ service }) => service)))
  const rank = ({ published, service }: (typeof all)[number]): number =>
    (published === undefined ? 4 : 0) + (needed.has(service.name) ? 2 : 0) + (published === '80' ? 0 : 1)
  const isDatabase = ({ ports }: ComposeService): boolean =>
    ports.length > 0 && ports.every(({ port }) => privatePorts.has(port))
  const isTool = (service: ComposeService): boolean => {
    const image = 'image' in service.source ? service.source.image : ''
    // Beside nothing but databases, pgAdmin is the application. It has a login, unless this variable turns that off.
    const hasLogin = image.includes('pgadmin') && !('PGADMIN_CONFIG_SERVER_MODE' in service.environment)
    return (
      databaseTools.test(image) && !(hasLogin && services.every(one => one === service || isDatabase(one)))
    )
  }
  const [first] = all
    .filter(({ port }) => !privatePorts.has(port) && !tlsPorts.has(port))
    .filter(({ service }) => (name === undefined ? !isTool(service) : service.name === name))
    .sort((a, b) => rank(a) - rank(b))
  const found = port ?? first?.port ?? 0
  if (!Number.isInteger(found) || found < 1 || found > 65_535) {
    const only = all.length > 0 ? ' for visitors' : ''
    problems.push(
      `services: none publishes a port${only}. Name the port that answers HTTP: x-inxt: { port: 8080 }`,
    )
  }
  const others = new Set(
    all.flatMap(({ port, published }) => (published === undefined || port === found ? [] : port)),
  )
  if (others.size > 0)
    notes.push(
      `visitors reach port ${found}, and not ${[...others].join(', ')}; x-inxt.port chooses another one`,
    )
  if (name !== undefined && !services.some(service => service.name === name))
    problems.push(`x-inxt.service: the service ${name} does not exist or start`)
  const [owner] =
    port === undefined ? [first] : all.filter(one => one.port === port).sort((a, b) => rank(a) - rank(b))
  return { port: found, health, service: name ?? owner?.service.name }
}
