import assert from 'node:assert/strict'
import { test } from 'node:test'
import { importFiles } from './testing-site.ts'

test('a Netlify form is reported with and without netlify.toml', async () => {
  const message = /Netlify form in contact\/index\.html.*docs\/features\/forms\.md/
  for (const form of ['<form netlify>', '<FORM onsubmit="a => b"\ndata-netlify=true>']) {
    const files = { 'index.html': '', 'contact/index.html': form }
    assert.match((await importFiles(files)).warnings.join(), message)
    await assert.rejects(importFiles({ ...files, 'netlify.toml': '' }), message)
  }
})

test('a page that only mentions such a form is not reported', async () => {
  const page =
    '<!-- <form netlify> --> &lt;form netlify> <form class="a netlify b"><form data-netlify="false">'
  assert.deepEqual((await importFiles({ 'index.html': page, 'netlify.toml': '' })).warnings, [])
})
