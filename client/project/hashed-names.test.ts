import assert from 'node:assert/strict'
import { test } from 'node:test'
import { immutable, revalidate } from '../../edge/sites/file-cache-control.ts'
import { importFiles } from '../site-checks/testing-site.ts'

test("in a project's output, Vite's files are immutable and copied ones are not", async () => {
  const expected = {
    'page-HomePage.js': immutable,
    'manual-BqX1a9Zc.pdf': immutable,
    'copied-BqX1a9Zc.png': revalidate,
    'Report-FY2025Q3.pdf': undefined,
    'form-W9a2B3c4.pdf': undefined,
    'jquery-validate.js': undefined,
  }
  const files = {
    'package.json': '{ "devDependencies": { "vite": "7" } }',
    'public/assets/copied-BqX1a9Zc.png': '',
    'www/assets/form-W9a2B3c4.pdf': '',
    'dist/index.html': '',
    ...Object.fromEntries(Object.keys(expected).map(name => [`dist/assets/${name}`, ''])),
  }
  const { rules } = await importFiles(files, 'dist')
  for (const [name, value] of Object.entries(expected))
    assert.equal(rules.headers.find({ segments: ['assets', name] })?.set[0]?.[1], value, name)
})

test('a build without hashes gets no rules', async () => {
  const names = ['index.js', 'index.css', 'logo-DarkMode.png']
  const files = {
    'package.json': '{ "devDependencies": { "vite": "7" } }',
    'dist/index.html': '',
    ...Object.fromEntries(names.map(name => [`dist/assets/${name}`, ''])),
  }
  assert.equal((await importFiles(files, 'dist')).rules.headers.blocks, 0)
})
