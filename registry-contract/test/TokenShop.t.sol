// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {Powers} from "../contracts/Powers.sol";
import {TokenShop} from "../contracts/TokenShop.sol";
import {HookedToken} from "./HookedToken.sol";
import {Network} from "./Network.sol";

contract TokenShopTest is Network {
    uint128 private constant PRICE = 0.001 ether;
    TokenShop private shop;

    function setUp() public override {
        super.setUp();
        shop = TokenShop(_create("TokenShop", abi.encode(token, treasury)));
        token.mint(address(shop), 100 * INXT);
        _setPrice(PRICE);
        vm.deal(ALICE, 1000 ether);
    }

    function test_a_buyer_gets_the_amount_for_its_cost() public {
        vm.expectEmit(address(shop));
        emit TokenShop.Bought(ALICE, 5 * INXT, 0.005 ether);
        _buy(5 * INXT, 0.005 ether);
        vm.assertEq(token.balanceOf(ALICE), 2_000_005 * INXT);
        vm.assertEq(address(shop).balance, 0.005 ether);
    }

    function test_the_cost_is_rounded_up() public {
        vm.expectRevert(abi.encodeWithSelector(TokenShop.ShopPaymentMismatch.selector, 0, 1));
        _buy(1, 0);
        _buy(1, 1);
    }

    function testFuzz_another_price_takes_nothing(uint128 price) public {
        price = uint128(_between(price, 1, type(uint128).max));
        if (price == PRICE) return;
        _setPrice(price);
        vm.expectRevert(abi.encodeWithSelector(TokenShop.ShopPaymentMismatch.selector, PRICE, price));
        _buy(INXT, PRICE);
    }

    function test_no_more_than_the_stock_is_sold() public {
        vm.expectRevert(abi.encodeWithSelector(TokenShop.ShopSoldOut.selector, 100 * INXT));
        _buy(101 * INXT, 0.101 ether);
        _buy(100 * INXT, 0.1 ether);
    }

    function test_without_a_price_nothing_is_sold() public {
        _setPrice(0);
        vm.expectRevert(abi.encodeWithSelector(TokenShop.ShopSoldOut.selector, 0));
        _buy(INXT, 0);
    }

    function test_plain_ether_is_refused() public {
        vm.prank(ALICE);
        (bool accepted,) = address(shop).call{value: 1 ether}("");
        vm.assertFalse(accepted, "ether without a purchase");
    }

    function test_the_seller_takes_the_ether_and_then_the_stock() public {
        _buy(5 * INXT, 0.005 ether);
        vm.startPrank(SPENDER);
        shop.withdraw(false);
        vm.assertEq(SPENDER.balance, 0.005 ether);
        vm.assertEq(token.balanceOf(SPENDER), 0);
        vm.expectEmit(address(shop));
        emit TokenShop.Withdrawn(SPENDER, 95 * INXT, 0);
        shop.withdraw(true);
        vm.assertEq(token.balanceOf(SPENDER), 95 * INXT);
    }

    function test_the_shop_is_handed_over_with_the_treasury() public {
        vm.startPrank(GOVERNOR);
        treasury.grant("spender", BOB);
        treasury.revoke("spender", SPENDER);
        vm.stopPrank();
        _requireNoSeller(BOB);
        _requireNoSeller(GOVERNOR);
        vm.warp(block.timestamp + NOTICE);
        _requireNoSeller(SPENDER);
        vm.prank(BOB);
        shop.withdraw(true);
        vm.assertEq(token.balanceOf(BOB), 2_000_100 * INXT);
    }

    function test_it_sells_for_years_without_any_seller() public {
        vm.prank(GOVERNOR);
        treasury.revoke("spender", SPENDER);
        vm.warp(block.timestamp + 10 * TERM);
        _buy(INXT, PRICE);
        vm.assertEq(token.balanceOf(ALICE), 2_000_001 * INXT);
    }

    function test_a_token_that_calls_back_gets_nothing_unpaid() public {
        HookedToken hooked = new HookedToken();
        shop = TokenShop(_create("TokenShop", abi.encode(hooked, treasury)));
        hooked.mint(address(shop), 2 * INXT);
        _setPrice(PRICE);
        hooked.arm(address(shop), abi.encodeCall(TokenShop.buy, (INXT)));
        _buy(INXT, PRICE);
        vm.assertTrue(hooked.called() && !hooked.succeeded(), "the second purchase");
        vm.assertEq(hooked.balanceOf(address(shop)), INXT);
    }

    function _setPrice(uint128 price) private {
        vm.prank(SPENDER);
        shop.setPrice(price);
    }

    function _buy(uint256 amount, uint256 paid) private {
        vm.prank(ALICE);
        shop.buy{value: paid}(amount);
    }

    function _requireNoSeller(address who) private {
        bytes memory refusal = abi.encodeWithSelector(Powers.PowerMissing.selector, bytes32("spender"), who);
        vm.startPrank(who);
        vm.expectRevert(refusal);
        shop.setPrice(1);
        vm.expectRevert(refusal);
        shop.withdraw(true);
        vm.stopPrank();
    }
}
