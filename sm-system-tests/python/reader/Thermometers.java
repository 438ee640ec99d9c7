package dev.sm.docs;

import org.springframework.stereotype.Component;

@Component
class Thermometers implements Sensors {

	@Override
	public double degrees(String device) {
		System.out.println("Polling " + device);
		return 21.5;
	}

}
