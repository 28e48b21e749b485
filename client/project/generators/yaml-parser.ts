// Lets the parser load on demand: in a bundle, a CommonJS library imported that way would lose its named exports.

export { parseDocument } from 'yaml'
