// SPDX-License-Identifier: MIT
// Contracts for tests: the interface of the Universal Resolver (ENSIP-23), and unusual resolvers.
pragma solidity ^0.8.24;

error OffchainLookup(address sender, string[] urls, bytes data, bytes4 callback, bytes extraData);

interface Registry {
    function resolver(bytes32 node) external view returns (address);
}

interface Wildcard {
    function resolve(bytes calldata name, bytes calldata data) external view returns (bytes memory);
}

interface BatchGateway {
    struct Request {
        address sender;
        string[] urls;
        bytes data;
    }

    function query(Request[] calldata) external view returns (bool[] memory, bytes[] memory);
}

/// Stands in for the Universal Resolver, which the available npm packages of ENS do not contain.
contract UniversalResolver {
    error ResolverNotFound(bytes name);
    error ResolverError(bytes data);

    Registry private immutable registry;

    constructor(Registry ens, string[] memory) {
        registry = ens;
    }

    function resolve(bytes calldata name, bytes calldata data) external view returns (bytes memory, address) {
        (address resolver,, uint256 offset) = find(name, 0);
        (bool ok, bytes memory answer) =
            resolver.staticcall(abi.encodeWithSignature("supportsInterface(bytes4)", Wildcard.resolve.selector));
        if (ok && answer.length == 32 && abi.decode(answer, (bool)))
            return ask(resolver, abi.encodeCall(Wildcard.resolve, (name, data)));
        if (resolver == address(0) || offset != 0) revert ResolverNotFound(name);
        (ok, answer) = resolver.staticcall(data);
        if (!ok) revert ResolverError(answer);
        return (answer, resolver);
    }

    function resume(bytes calldata response, bytes calldata extra) external view returns (bytes memory, address) {
        (, bytes[] memory answers) = abi.decode(response, (bool[], bytes[]));
        (address resolver, bytes4 callback, bytes memory inner) = abi.decode(extra, (address, bytes4, bytes));
        return ask(resolver, abi.encodeWithSelector(callback, answers[0], inner));
    }

    function wrap(bytes calldata lookup) external view {
        BatchGateway.Request[] memory batch = new BatchGateway.Request[](1);
        bytes4 callback;
        bytes memory extra;
        (batch[0].sender, batch[0].urls, batch[0].data, callback, extra) =
            abi.decode(lookup[4:], (address, string[], bytes, bytes4, bytes));
        string[] memory urls = new string[](1);
        urls[0] = "x-batch-gateway:true";
        extra = abi.encode(batch[0].sender, callback, extra);
        revert OffchainLookup(
            address(this), urls, abi.encodeCall(BatchGateway.query, (batch)), this.resume.selector, extra
        );
    }

    function ask(address resolver, bytes memory call) private view returns (bytes memory, address) {
        (bool ok, bytes memory answer) = resolver.staticcall(call);
        if (!ok && bytes4(answer) == OffchainLookup.selector) this.wrap(answer);
        if (!ok) revert ResolverError(answer);
        return (abi.decode(answer, (bytes)), resolver);
    }

    function find(bytes calldata name, uint256 start) private view returns (address, bytes32, uint256) {
        uint256 end = start + 1 + uint8(name[start]);
        if (end == start + 1) return (address(0), 0, 0);
        (address above, bytes32 parent, uint256 offset) = find(name, end);
        bytes32 node = keccak256(abi.encode(parent, keccak256(name[start + 1:end])));
        address own = registry.resolver(node);
        return own == address(0) ? (above, node, offset) : (own, node, start);
    }
}

/// Accepts the answers of a server that `signer` has signed.
contract OffchainResolver {
    string[] private urls;
    address private immutable signer;

    constructor(string[] memory servers, address key) {
        urls = servers;
        signer = key;
    }

    function supportsInterface(bytes4 id) external pure returns (bool) {
        return id == Wildcard.resolve.selector || id == this.supportsInterface.selector;
    }

    function resolve(bytes calldata name, bytes calldata) external view returns (bytes memory) {
        revert OffchainLookup(address(this), urls, name, this.check.selector, name);
    }

    function check(bytes calldata response, bytes calldata name) external view returns (bytes memory) {
        (bytes memory hash, uint8 v, bytes32 r, bytes32 s) = abi.decode(response, (bytes, uint8, bytes32, bytes32));
        require(ecrecover(keccak256(bytes.concat(name, hash)), v, r, s) == signer);
        return abi.encode(hash);
    }
}

/// Reads the hash of an earlier block, which a storage proof does not cover.
contract BlockHashResolver {
    bytes private content;

    constructor(bytes memory hash) {
        content = hash;
    }

    function contenthash(bytes32) external view returns (bytes memory) {
        require(blockhash(block.number - 1) != 0);
        return content;
    }
}

/// Uses more gas than a proved call has.
contract BusyResolver {
    function supportsInterface(bytes4 id) external pure returns (bool) {
        return id == this.contenthash.selector || id == this.supportsInterface.selector;
    }

    function contenthash(bytes32) external view returns (bytes memory) {
        for (uint256 start = gasleft(); start - gasleft() < 3_000_000;) {}
        return hex"e30101701220a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1";
    }
}
