// Runs on a server: `node visit-dashboard.mjs KEY NAME IMPORT` signs in to the edge's dashboard as a member, and
// publishes a function that answers with the JSON file that it imports. It prints the last event as JSON.

const [privateKey, name, imported] = process.argv.slice(2)
const headers = {}
const call = async (method, path, body) => {
  const response = await fetch(`http://127.0.0.1:9480${path}`, { method, headers, body })
  return JSON.parse((await response.text()).trim().split('\n').at(-1) || '{}')
}

const { token } = await call('POST', '/sign-in/member', JSON.stringify({ privateKey }))
headers.authorization = `Bearer ${token}`
const { id } = await call('POST', '/folder')
const files = {
  'index.html': name,
  'own.json': '{}',
  '_functions.json': '{}',
  'functions/file.js': `import file from '${imported}'\nexport default { fetch: () => Response.json(file) }`,
}
for (const [path, text] of Object.entries(files)) await call('PUT', `/folder?folder=${id}&path=${path}`, text)
console.log(JSON.stringify(await call('POST', '/do/publish', JSON.stringify({ name, folder: id }))))
