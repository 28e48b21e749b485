// Rule 16: a change that breaks a page fails and names it. Visitors keep what they had, or a restore point returns it.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadPage, pageText } from '../harness/visitor.ts'
import type { Outcome } from './commands.ts'
import { type Fact, Violation } from './model.ts'
import { closedPort, visitors } from './network.ts'
import { requireServed, requireSteady } from './served.ts'
import { impossible, type Soak, type Step, type Steps } from './soak.ts'
import { hostOf } from './team.ts'
import type { WatchedTargets } from './watched-targets.ts'

const name = 'shop'
const host = hostOf({ name })
const firstMigration = {
  name: 'first.sql',
  sql: "CREATE TABLE orders (item); INSERT INTO orders VALUES ('tea')",
}
/** Edges do not contact this port, on which oauth2-proxy listens by default. */
const forbiddenPort = 4180

export function breakingChanges(targets: WatchedTargets): Steps {
  return {
    'publish a broken version': withShop(async (soak, pages) => {
      const path = soak.pick(['/', '/orders'])!
      writeShop(soak, { failingPath: path })
      await refuseSteadily(soak, `publish ./${name} ${name}`, pages, `${host}${path} answers 500`)
    }),
    'publish a breaking migration': withShop(async (soak, pages) => {
      writeShop(soak, {
        migration: { name: `${soak.unique('rename')}.sql`, sql: 'ALTER TABLE orders RENAME TO sales' },
      })
      const { error } = await refuse(soak, `publish ./${name} ${name}`, `${host}/orders answers 500`)
      const restore = /inxt (db restore .* --to \S+)/.exec(error)?.[1]
      if (restore === undefined)
        throw new Violation(16, `a breaking migration names no restore point: ${error}`)
      await soak.insist(() => soak.as(soak.team.administrators[0]!, `${restore} --yes`))
      await requireServed(soak.network.edges, pages)
    }),
    'add a broken sign-in rule': withShop(async (soak, pages) => {
      const [port, cause] = soak.pick([
        [forbiddenPort, 'origin.ports'],
        [closedPort, 'would answer 502'],
      ] as const)!
      const paths = soak.pick(['', ` --path '/${soak.unique('unvisited')}/*'`])!
      await refuseSteadily(
        soak,
        `rule add ${name} auth http://${soak.network.bed.hub}:${port}/auth${paths}`,
        pages,
        cause,
      )
      const list = () => soak.as<{ rules: unknown[] }>(soak.team.administrators[0]!, `rule list ${name}`)
      const { rules } = await soak.insist(list)
      if (rules.length > 0) throw new Violation(16, `a refused rule is in force: ${JSON.stringify(rules)}`)
    }),
    'change to a dead origin': {
      weight: 1,
      async run(soak) {
        const origin = soak.pick(targets.all.filter(({ kind }) => kind === 'origin'))
        if (origin === undefined || !soak.isBetweenFaults) return impossible
        await requireServed(soak.network.edges, [origin.fact])
        const words = `proxy ${origin.name} --url http://${soak.network.bed.hub}:${closedPort}`
        await refuseSteadily(soak, words, [origin.fact], `${hostOf(origin)}/ answers 502`)
        const read = () =>
          soak.as<{ origins: string[] }>(soak.team.administrators[0]!, `proxy ${origin.name}`)
        const { origins } = await soak.insist(read)
        if (`${origins}` === origin.nginx.url) return undefined
        throw new Violation(16, `${origin.name} has the origin ${origins} after a refused change`)
      },
    },
  }
}

/** Publishes the shop at its first use. Its pages get several visitors, so that the smoke test knows them. */
function withShop(run: (soak: Soak, pages: readonly Fact[]) => Promise<void>): Step {
  return {
    weight: 1,
    async run(soak) {
      if (!soak.isBetweenFaults) return impossible
      const [start, orders] = ['/', '/orders'].map(path =>
        soak.team.fact(`the page ${path} of ${name}`, async address => {
          const page = await soak.browser.load(address, host, path)
          return page.status === 200 ? `${page.body}` : pageText(page)
        }),
      ) as [Fact, Fact]
      if (start.value !== 'open') {
        writeShop(soak, {})
        const publish = () => soak.as(soak.team.administrators[0]!, `publish ./${name} ${name}`)
        await soak.insist(() => start.change('open', () => orders.change('tea', publish)))
      }
      await requireServed(soak.network.edges, [start, orders])
      for (const { address } of soak.network.edges)
        for (const localAddress of visitors)
          await loadPage({
            address,
            localAddress,
            host,
            path: '/orders',
            scheme: 'https',
            rejectUnauthorized: false,
          })
      return run(soak, [start, orders])
    },
  }
}

interface Mistake {
  readonly failingPath?: string
  readonly migration?: typeof firstMigration
}

function writeShop(soak: Soak, { failingPath, migration }: Mistake): void {
  const folder = join(soak.network.laptop.mountPoint, 'home', name)
  const migrations = { table: 'applied', files: [firstMigration, ...(migration ? [migration] : [])] }
  const programOf = (path: string, body: string): string => {
    const statement = path === failingPath ? "throw new Error('a bug')" : `return new Response(${body})`
    return `export default { async fetch(request, env) { ${statement} } }\n`
  }
  const files = {
    '_functions.json': JSON.stringify({
      databases: { DB: { name: 'main', migrations, migratesLive: true } },
    }),
    'functions/index.js': programOf('/', "'open'"),
    'functions/orders.js': programOf(
      '/orders',
      "await env.DB.prepare('SELECT item FROM orders').first('item')",
    ),
  }
  mkdirSync(join(folder, 'functions'), { recursive: true })
  for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text)
}

async function refuse(soak: Soak, words: string, cause: string): Promise<Outcome> {
  const outcome = await soak.as(soak.team.administrators[0]!, words, { expected: ['publish/broken'] })
  if (outcome.error.startsWith('publish/broken') && outcome.error.includes(cause)) return outcome
  throw new Violation(
    16,
    `\`${words}\` must fail with "${cause}", but ended with: ${outcome.error || 'success'}`,
  )
}

/** Edges can test these changes first, so no visitor may ever get them. */
function refuseSteadily(soak: Soak, words: string, pages: readonly Fact[], cause: string): Promise<void> {
  return requireSteady(soak.network.edges, pages, refuse(soak, words, cause), 16)
}
