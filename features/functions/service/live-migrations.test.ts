import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import type { ContentChange } from '../../../services/host.ts'
import type { DatabaseOptions } from '../../../services/key-value/api/database-options.ts'
import { runOperation } from '../../../services/key-value/api/database-requests.ts'
import { applyMigrations } from '../../../services/key-value/apply-migrations.ts'
import { openTestStores } from '../../stores/service/io/testing-stores.ts'
import { createSiteDatabases } from '../../stores/service/sql/site-databases.ts'
import { deploymentMs, LiveMigrations } from './live-migrations.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
let date = Date.UTC(2030, 0, 1)
const settings = { 'redis.engine': 'off', 'functions.sandbox': 'optional' } as const
const [edge] = await openTestStores(stack, { edges: 1, settings, date: () => date })
const access = createSiteDatabases(edge!.internalKeysOf, () => 0)('shop', false)

const schema = { name: '1.sql', sql: 'CREATE TABLE orders (id); INSERT INTO orders VALUES (1)' }
const mistake = { name: '2.sql', sql: 'DELETE FROM orders' }
const filesByRoot = {
  good: [schema],
  bad: [schema, mistake],
  edited: [schema, mistake],
  continued: [schema, mistake, { name: '3.sql', sql: 'CREATE TABLE items (id)' }],
  corrected: [schema, { ...mistake, sql: 'INSERT INTO orders VALUES (2)' }],
}
type Root = keyof typeof filesByRoot
const label = 'shop'
let databaseCount = 0

/** A site with a database of its own, whose live version is `good`. */
class Shop {
  readonly name = `orders${databaseCount++}`
  readonly log: string[] = []
  readonly target = { access, onLog: ({ text }: { text: string }) => void this.log.push(text) }
  readonly #history: Root[] = ['good']
  #changedAt = date
  migratesLive = true
  lastChangeOf = async (): Promise<ContentChange> => ({
    root: this.#history.at(-1),
    at: this.#changedAt,
    isReturn: this.#history.slice(0, -1).includes(this.#history.at(-1)!),
    previousRoot: this.#history.at(-2),
  })
  readonly edge = new LiveMigrations({
    sites: { rootOf: () => this.#history.at(-1), lastChangeOf: () => this.lastChangeOf() },
    targetOf: async () => this.target,
    migrationsOf: async ({ root }) => [this.optionsOf(root as Root)],
    date: () => date,
  })

  static async withOneOrder(): Promise<Shop> {
    const shop = new Shop()
    assert.equal(await shop.visit('good'), 1)
    return shop
  }

  optionsOf(root: Root): DatabaseOptions {
    const migrations = { table: 'd1_migrations', files: filesByRoot[root] }
    return { name: this.name, migrations, migratesLive: this.migratesLive }
  }

  pointTo(root: Root): void {
    this.#history.push(root)
    this.#changedAt = date += 1000
  }

  async deploy(root: Root): Promise<void> {
    await applyMigrations(this.optionsOf(root), 'if-continued', this.target)
    this.pointTo(root)
  }

  async undo(): Promise<void> {
    const { points } = await runOperation(access, this.name, 'points', {})
    const last = points.findLast(({ database, reason }) => database === this.name && reason === 'migration')!
    await runOperation(access, this.name, 'restore', { point: last.id })
  }

  async visit(root: Root): Promise<unknown> {
    await this.edge.beforeQuery({ label, root }, this.optionsOf(root))
    return this.orderCount()
  }

  async orderCount(): Promise<unknown> {
    const [result] = await runOperation(access, this.name, 'query', { sql: 'SELECT count(*) FROM orders' })
    return result!.results.rows[0]![0]
  }
}

const eightDaysMs = 8 * 86_400_000

test('a version that is not live migrates nothing, not even an empty database', async () => {
  const shop = new Shop()
  await assert.rejects(shop.visit('bad'), /no such table/)
  assert.equal(await shop.visit('good'), 1)
  assert.equal(await shop.visit('bad'), 1)
})

test('edges finish a deployment without a visitor, and a first query does not overtake them', async () => {
  const [unvisited, visited] = [await Shop.withOneOrder(), await Shop.withOneOrder()]
  unvisited.pointTo('bad')
  await unvisited.edge.afterPublication({ label, root: 'bad' })
  assert.equal(await unvisited.orderCount(), 0)
  visited.pointTo('bad')
  assert.equal(await visited.visit('bad'), 0)
})

test('a publication creates no store for a site without data', async () => {
  const shop = new Shop()
  const spaces: string[] = []
  shop.target.access = createSiteDatabases(
    space => {
      spaces.push(space)
      return edge!.internalKeysOf(space)
    },
    () => 0,
  )('unused', false)
  await shop.edge.afterPublication({ label, root: 'good' })
  assert.equal(await edge!.internalKeysOf(spaces[0]!).exists(), false)
})

test('the live version never repeats an undone migration, but a deployment after its restore point does', async () => {
  const shop = await Shop.withOneOrder()
  await shop.deploy('bad')
  await shop.undo()
  await shop.edge.afterPublication({ label, root: 'bad' })
  assert.equal(await shop.visit('bad'), 1)
  assert.match(shop.log.at(-1)!, /lacks the migrations 2\.sql: inxt db migrate/)
  date += eightDaysMs
  assert.equal(await shop.visit('bad'), 1)
  await shop.deploy('bad')
  assert.equal(await shop.orderCount(), 0)
})

test('a deployment repeats an undone migration only if its SQL was corrected', async () => {
  const shop = await Shop.withOneOrder()
  await shop.deploy('bad')
  await shop.undo()
  for (const root of ['bad', 'continued'] as const) {
    const refusal = await applyMigrations(shop.optionsOf(root), 'if-continued', shop.target)
    assert.match(refusal!.cause, /has undone the migrations 2\.sql$/)
    assert.equal(await shop.orderCount(), 1)
  }
  await shop.deploy('corrected')
  assert.equal(await shop.orderCount(), 2)
})

test('a database that was deleted after a restore gets all migrations', async () => {
  const shop = await Shop.withOneOrder()
  await shop.deploy('bad')
  await shop.undo()
  await runOperation(access, shop.name, 'delete', {})
  await shop.deploy('bad')
  assert.equal(await shop.orderCount(), 0)
})

test('an undone migration stays undone when its version goes live only afterwards', async () => {
  const shop = await Shop.withOneOrder()
  await applyMigrations(shop.optionsOf('bad'), 'if-continued', shop.target)
  await shop.undo()
  shop.pointTo('bad')
  assert.equal(await shop.visit('bad'), 1)
})

test('after the restore points have expired, neither a rollback nor an edit of files migrates', async () => {
  const shop = await Shop.withOneOrder()
  await shop.deploy('bad')
  await shop.undo()
  date += eightDaysMs
  shop.pointTo('edited')
  assert.equal(await shop.visit('edited'), 1)
  shop.pointTo('good')
  shop.pointTo('bad')
  assert.equal(await shop.visit('bad'), 1)
})

test('an import ends an unfinished deployment, and so does a day', async () => {
  const [imported, late] = [await Shop.withOneOrder(), await Shop.withOneOrder()]
  imported.pointTo('bad')
  await runOperation(access, imported.name, 'upload', {
    id: 'a',
    index: 0,
    sql: 'INSERT INTO orders VALUES (2)',
  })
  await runOperation(access, imported.name, 'import', { id: 'a', parts: 1 })
  assert.equal(await imported.visit('bad'), 2)
  late.pointTo('bad')
  date += deploymentMs + 1
  assert.equal(await late.visit('bad'), 1)
})

test('a restore in the second of a deployment ends it, and one in the second before does not', async () => {
  for (const [pauseMs, orderCount] of [
    [0, 1],
    [1000, 0],
  ] as const) {
    const shop = await Shop.withOneOrder()
    const secondAt = 1000 * Math.ceil(date / 1000)
    date = secondAt + 500
    await runOperation(access, shop.name, 'delete', {})
    const { points } = await runOperation(access, shop.name, 'points', {})
    const point = points.findLast(({ database }) => database === shop.name)!.id
    await runOperation(access, shop.name, 'restore', { point })
    shop.pointTo('bad')
    const change = { ...(await shop.lastChangeOf()), at: secondAt + pauseMs }
    shop.lastChangeOf = async () => change
    assert.equal(await shop.visit('bad'), orderCount)
  }
})

test('a deleted database gets the schema again, and one that a restore has emptied does not', async () => {
  const shop = await Shop.withOneOrder()
  await runOperation(access, shop.name, 'delete', {})
  assert.equal(await shop.visit('good'), 1)
  await shop.undo()
  await assert.rejects(shop.visit('good'), /no such table/)
})

test('queries run on unchanged data for a followed source, without the chain, and without consent', async () => {
  const shop = await Shop.withOneOrder()
  shop.pointTo('bad')
  const { lastChangeOf } = shop
  shop.lastChangeOf = async () => ({ ...(await lastChangeOf()), root: undefined })
  assert.equal(await shop.visit('bad'), 1)
  shop.lastChangeOf = () => Promise.reject(new Fault('chain/unreachable', 'no endpoint answers'))
  assert.equal(await shop.visit('bad'), 1)
  await assert.rejects(shop.edge.afterPublication({ label, root: 'bad' }), { code: 'chain/unreachable' })
  shop.lastChangeOf = lastChangeOf
  shop.migratesLive = false
  await shop.edge.afterPublication({ label, root: 'bad' })
  assert.equal(await shop.visit('bad'), 1)
})
