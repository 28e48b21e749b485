import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { parseOptions } from '../function-files/options-file.ts'
import { renamedStores } from './renamed-stores.ts'

const program = (options: object, code = '') => ({
  options: parseOptions(JSON.stringify(options)),
  modules: new Map([['_worker.js', utf8(code)]]),
})
const stores = (kv: string, name: string, bucket: string, binding = 'A') =>
  program({ kv: [kv], databases: { [`${binding}1`]: { name } }, buckets: { [`${binding}2`]: bucket } })

test('a store counts as renamed if one of its kind goes and another comes', () => {
  const live = stores('ORDERS', 'shop', 'files')
  assert.deepEqual(renamedStores(live, stores('SALES', 'store', 'uploads')), [
    'the KV namespace ORDERS with SALES',
    'the database shop with store',
    'the bucket files with uploads',
  ])
  assert.deepEqual(renamedStores(program({}, 'env.KV.get()'), live), ['the KV namespace KV with ORDERS'])
  assert.deepEqual(renamedStores(live, stores('ORDERS', 'shop', 'files', 'B')), [])
  assert.deepEqual(renamedStores(live, program({ kv: ['ORDERS', 'SALES'] })), [])
  assert.deepEqual(renamedStores(program({}), live), [])
  const commented = program({ kv: ['SALES'] }, '// Sales are in KV.')
  assert.deepEqual(renamedStores(program({}, 'const { KV } = env'), commented), [
    'the KV namespace KV with SALES',
  ])
})
