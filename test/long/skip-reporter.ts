// A reporter for node:test that prints a line for each skipped test or suite, and nothing else.

import type { TestEvent } from 'node:test/reporters'

// biome-ignore lint/style/noDefaultExport: node:test loads the default export.
export default async function* skippedTests(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const { type, data } of events) {
    const reason = type === 'test:pass' && (data.skip || data.todo)
    if (reason) yield `${data.name} (${reason === true ? 'no reason is given' : reason})\n`
  }
}
