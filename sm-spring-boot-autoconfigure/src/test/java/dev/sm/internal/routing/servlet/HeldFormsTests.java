package dev.sm.internal.routing.servlet;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HeldFormsTests {

	@Test
	void formsHaveRoomAgainWhenOthersHaveEnded() throws Exception {
		HeldForms forms = new HeldForms(10);
		assertThat(forms.take(6)).isTrue();
		assertThat(forms.take(6)).isFalse();
		assertThat(forms.take(4)).isTrue();
		AsyncListener first = forms.untilEnd(6);
		first.onComplete(new AsyncEvent(null));
		first.onComplete(new AsyncEvent(null));
		assertThat(forms.take(7)).isFalse();
		assertThat(forms.take(6)).isTrue();
	}

}
