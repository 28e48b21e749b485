import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { refuseSwapped } from './swapped-arguments.ts'

test('a name before a folder is answered with the right order', async () => {
  await using top = await mkdtempDisposable(join(tmpdir(), 'inxt-swapped-'))
  using stack = new DisposableStack()
  stack.adopt(process.cwd(), process.chdir)
  process.chdir(top.path)
  await mkdir('site')
  await mkdir('shop')
  assert.throws(() => refuseSwapped('mysite', './site'), {
    code: 'config/unreadable',
    hint: /inxt publish \.\/site mysite$/,
  })
  assert.throws(() => refuseSwapped('shop', './shop'), {
    code: 'name/invalid',
    hint: /publish \.\/shop shop$/,
  })
  refuseSwapped('site', 'shop')
  refuseSwapped('./missing', 'shop')
  refuseSwapped('missing', 'mysite')
  refuseSwapped('site', undefined)
})
