// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {DomainClaims} from "../contracts/DomainClaims.sol";
import {EdgePayments} from "../contracts/EdgePayments.sol";
import {EdgeRegistry} from "../contracts/EdgeRegistry.sol";
import {InxtToken} from "../contracts/InxtToken.sol";
import {NameRegistrar} from "../contracts/NameRegistrar.sol";
import {NameRegistry} from "../contracts/NameRegistry.sol";
import {NameResolver} from "../contracts/NameResolver.sol";
import {PaymentAccounts} from "../contracts/PaymentAccounts.sol";
import {SlashPolicy} from "../contracts/SlashPolicy.sol";
import {Treasury} from "../contracts/Treasury.sol";
import {Vm} from "./Vm.sol";

/// @notice All contracts but the sale, three people with 2,000,000 INXT each, and what most tests need.
abstract contract Network {
    Vm internal constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    uint256 internal constant INXT = 1e18;
    uint256 internal constant TERM = 365 days;
    uint256 internal constant GRACE = 90 days;
    uint256 internal constant AGE_MIN = 1 minutes;
    uint256 internal constant AGE_MAX = 1 days;
    uint256 internal constant START = 1_700_000_000;
    uint128 internal constant PREMIUM_START = 1_000_000e18;
    uint96 internal constant STAKE_MIN = 1000e18;
    uint40 internal constant UNBONDING = 14 days;
    uint40 internal constant WITHDRAWAL = 7 days;
    uint40 internal constant PERIOD = 6 hours;
    uint256 internal constant NOTICE = 30 days;
    bytes32 internal constant SECRET = keccak256("secret");
    bytes internal constant NO_HASH = "";
    bytes internal constant SITE =
        hex"e30101701220aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    bytes internal constant SITE_2 =
        hex"e30101701220bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";
    bytes internal constant RAW =
        hex"e30101551220cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc";

    address internal constant ALICE = address(0xA11CE);
    address internal constant BOB = address(0xB0B);
    address internal constant CAROL = address(0xCA201);
    address internal constant GOVERNOR = address(0x60E);
    address internal constant SPENDER = address(0x5BE);

    InxtToken internal token;
    NameRegistry internal registry;
    NameResolver internal profiles;
    NameRegistrar internal registrar;
    Treasury internal treasury;
    DomainClaims internal claims;
    EdgeRegistry internal edges;
    SlashPolicy internal policy;
    PaymentAccounts internal accounts;
    EdgePayments internal payments;
    bytes32 internal suffixNode;

    function setUp() public virtual {
        vm.warp(START);
        suffixNode = keccak256(abi.encodePacked(bytes32(0), keccak256("inxt")));
        token = InxtToken(_create("InxtToken", abi.encode(address(this), 50_000_000e18, address(0), 0)));
        treasury = Treasury(_create("Treasury", abi.encode(UNBONDING, GOVERNOR, SPENDER)));
        bytes memory values = abi.encode(UNBONDING, GOVERNOR, _next(2), _next(1), suffixNode);
        registry = NameRegistry(_create("NameRegistry", values));
        profiles = NameResolver(_create("NameResolver", abi.encode(registry, "inxt")));
        values = abi.encode(registry, profiles, token, treasury, suffixNode, _policy());
        registrar = NameRegistrar(_create("NameRegistrar", values));
        claims = DomainClaims(_create("DomainClaims", abi.encode(registry)));
        edges = EdgeRegistry(_create("EdgeRegistry", abi.encode(token, GOVERNOR, _next(1), STAKE_MIN, UNBONDING)));
        policy = SlashPolicy(_create("SlashPolicy", abi.encode(edges, 1000)));
        values = abi.encode(token, GOVERNOR, _next(1), WITHDRAWAL, PERIOD);
        accounts = PaymentAccounts(_create("PaymentAccounts", values));
        payments = _createPayments(address(0));
        address[3] memory people = [ALICE, BOB, CAROL];
        for (uint256 i = 0; i < 3; ++i) {
            token.mint(people[i], 2_000_000 * INXT);
            vm.startPrank(people[i]);
            token.approve(address(registrar), type(uint256).max);
            token.approve(address(edges), type(uint256).max);
            token.approve(address(accounts), type(uint256).max);
            vm.stopPrank();
        }
    }

    /// @dev Creates the contract as it is deployed, from the folder that `npm run contracts` names; for the coverage as
    /// forge compiled it. Without the optimizer, the tests themselves take a quarter of the time to compile.
    function _create(string memory name, bytes memory values) internal returns (address created) {
        string memory folder = vm.envOr("INXT_CONTRACTS", string(""));
        bool given = bytes(folder).length > 0;
        string memory file = given ? string.concat(folder, "/", name, ".json") : string.concat(name, ".sol");
        bytes memory creation = bytes.concat(vm.getCode(file), values);
        assembly {
            created := create(0, add(creation, 32), mload(creation))
        }
        vm.assertTrue(created != address(0), name);
    }

    function _createPayments(address predecessor) internal returns (EdgePayments) {
        return EdgePayments(_create("EdgePayments", abi.encode(accounts, edges, registry, predecessor, PERIOD, 500)));
    }

    /// @dev Where the contract after the next `skip` ones will be.
    function _next(uint256 skip) internal view returns (address) {
        return vm.computeCreateAddress(address(this), vm.getNonce(address(this)) + skip);
    }

    function _policy() internal pure returns (NameRegistrar.Policy memory) {
        uint128[5] memory rents = [uint128(10_240e18), 2_560e18, 640e18, 160e18, 5e18];
        return NameRegistrar.Policy(AGE_MIN, AGE_MAX, PREMIUM_START, rents);
    }

    function _node(string memory label) internal view returns (bytes32) {
        return keccak256(abi.encodePacked(suffixNode, keccak256(bytes(label))));
    }

    function _commit(string memory label, address owner, uint256 terms, bytes memory hash) internal {
        registrar.commit(registrar.commitmentOf(label, owner, terms, SECRET, hash));
        vm.warp(block.timestamp + AGE_MIN);
    }

    function _register(string memory label, address owner, bytes memory hash) internal returns (bytes32) {
        _commit(label, owner, 1, hash);
        vm.prank(owner);
        return registrar.register(label, owner, 1, SECRET, hash);
    }

    function _endpoint() internal pure returns (EdgeRegistry.Endpoint memory) {
        return EdgeRegistry.Endpoint(0x7f000101, 0, 53, 80, 443, 4001);
    }

    /// @dev What the edge's key would sign; the contract passes it on unread.
    function _proof() internal view returns (EdgeRegistry.OwnerProof memory) {
        return EdgeRegistry.OwnerProof(uint64(block.timestamp), hex"51");
    }

    /// @dev An entry whose owner uses `operator` on the server.
    function _enter(bytes32 peerKey, address owner, address operator) internal {
        vm.prank(owner);
        edges.register(peerKey, operator, owner, _endpoint(), STAKE_MIN, _proof());
    }

    /// @dev Brings a random number into a range, ends included.
    function _between(uint256 x, uint256 min, uint256 max) internal pure returns (uint256) {
        return min + (x % (max - min + 1));
    }
}
