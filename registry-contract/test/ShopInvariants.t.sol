// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {TokenShop} from "../contracts/TokenShop.sol";
import {Invariants, World} from "./Invariants.sol";
import {Network} from "./Network.sol";

/// @notice Three people and the seller, who all try everything, and where all their INXT and ether is.
contract ShopWorld is World {
    TokenShop private _shop;
    uint256 private _price;
    mapping(address holder => uint256 amount) private _tokens;
    mapping(address holder => uint256 amount) private _ether;

    function setUp() public override {
        super.setUp();
        _shop = TokenShop(_create("TokenShop", abi.encode(token, treasury)));
        for (uint256 i = 0; i < 4; ++i) {
            vm.deal(_anybody(i), _ether[_anybody(i)] = 1e9 ether);
            _tokens[_anybody(i)] = token.balanceOf(_anybody(i));
        }
    }

    function refill(uint256 who, uint256 amount) external {
        amount = _between(amount, 0, 100 * INXT);
        vm.prank(_person(who));
        token.transfer(address(_shop), amount);
        _move(_tokens, _person(who), address(_shop), amount);
    }

    function setPrice(uint256 who, uint256 price) external {
        price = price % 8 == 0 ? 0 : _between(price, 1, 1 ether);
        vm.prank(_anybody(who));
        _expect(_anybody(who) == SPENDER);
        _shop.setPrice(uint128(price));
        if (_anybody(who) == SPENDER) _price = price;
    }

    /// @dev Pays the cost, or a wei more or less.
    function buy(uint256 who, uint256 amount, uint256 slip) external {
        amount = _between(amount, 1, 60 * INXT);
        uint256 cost = (amount * _price) / INXT + ((amount * _price) % INXT == 0 ? 0 : 1);
        uint256 paid = [cost, cost, cost + 1, cost == 0 ? 0 : cost - 1][slip % 4];
        bool accepted = _price != 0 && paid == cost && amount <= _tokens[address(_shop)];
        vm.prank(_anybody(who));
        _expect(accepted);
        _shop.buy{value: paid}(amount);
        if (!accepted) return;
        _move(_tokens, address(_shop), _anybody(who), amount);
        _move(_ether, _anybody(who), address(_shop), cost);
    }

    function withdraw(uint256 who, bool withStock) external {
        vm.prank(_anybody(who));
        _expect(_anybody(who) == SPENDER);
        _shop.withdraw(withStock);
        if (_anybody(who) != SPENDER) return;
        _move(_ether, address(_shop), SPENDER, _ether[address(_shop)]);
        if (withStock) _move(_tokens, address(_shop), SPENDER, _tokens[address(_shop)]);
    }

    function check() external view {
        vm.assertEq(_shop.price(), _price, "price");
        for (uint256 i = 0; i < 5; ++i) {
            address holder = i == 4 ? address(_shop) : _anybody(i);
            vm.assertEq(token.balanceOf(holder), _tokens[holder], "INXT");
            vm.assertEq(holder.balance, _ether[holder], "ether");
        }
    }

    function _anybody(uint256 seed) private pure returns (address) {
        return [ALICE, BOB, CAROL, SPENDER][seed % 4];
    }

    function _move(mapping(address => uint256) storage ledger, address from, address to, uint256 amount) private {
        ledger[from] -= amount;
        ledger[to] += amount;
    }
}

contract ShopInvariants is Invariants {
    ShopWorld private world;

    function setUp() public {
        world = new ShopWorld();
        world.setUp();
    }

    function invariant_ether_and_tokens_move_only_by_purchases_and_the_seller() public view {
        world.check();
    }

    function _world() internal view override returns (Network) {
        return world;
    }

    function _actions() internal pure override returns (bytes4[] memory actions) {
        actions = new bytes4[](5);
        actions[0] = ShopWorld.refill.selector;
        actions[1] = ShopWorld.setPrice.selector;
        actions[2] = ShopWorld.buy.selector;
        actions[3] = ShopWorld.withdraw.selector;
        actions[4] = World.wait.selector;
    }
}
